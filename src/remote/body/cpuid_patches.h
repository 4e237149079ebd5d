#ifndef SSI_REMOTE_BODY_CPUID_PATCHES_H_
#define SSI_REMOTE_BODY_CPUID_PATCHES_H_

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/vmas.h"

namespace ssi {

// Makes a guest's CPUID instructions fault on a node without CPUID faulting, so
// that CpuidTrap can answer them as home's CPU would. Otherwise a library could
// choose instructions here of which the process dies at home. The first byte of
// each becomes HLT in the process's private copy of the code, by /proc/PID/mem.
//
// Owner: the body. A forked child gets a copy.
class CpuidPatches {
 public:
  // Does nothing unless `area` is read-only code from a file: other code may be
  // moved by the program, and could not be restored.
  Status Patch(HostPid pid, const Vma& area);

  // Before the process is captured, and if it stays after all.
  Status Remove(HostPid pid);
  Status Restore(HostPid pid);

 private:
  Status WriteAll(HostPid pid, std::byte first);

  // The bytes that each site begins with now. munmap is not trapped, and they
  // tell whether that code is still there.
  std::map<std::uint64_t, std::string> sites_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_CPUID_PATCHES_H_
