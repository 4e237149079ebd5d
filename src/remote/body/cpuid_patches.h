// Makes a guest's CPUID instructions fault on a node without CPUID faulting, so
// that CpuidTrap can answer them as home's CPU would. Replaces the first byte
// of each with HLT in the process's private copy of the code, through
// /proc/PID/mem. Used by Body.
#ifndef SSI_REMOTE_BODY_CPUID_PATCHES_H_
#define SSI_REMOTE_BODY_CPUID_PATCHES_H_

#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/vmas.h"

namespace ssi {

// Without the patches, a library could select instructions here that crash the
// process at home.
//
// Owner: Body. A forked child gets a copy.
class CpuidPatches {
 public:
  // Does nothing unless `area` is read-only code from a file: other code may be
  // moved by the program, and could not be restored.
  Status Patch(HostPid pid, const Vma& area);

  // Call Remove() before a capture, and Restore() if the migration is aborted.
  Status Remove(HostPid pid);
  Status Restore(HostPid pid);

 private:
  Status WriteAll(HostPid pid, std::byte first);

  // The current leading bytes of each site. munmap is not trapped, so they are
  // used to check that the code is still there.
  std::map<std::uint64_t, std::string> sites_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_CPUID_PATCHES_H_
