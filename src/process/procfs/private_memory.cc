#include "process/procfs/private_memory.h"

#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {

std::uint64_t PrivateMemoryOf(HostPid thread) {
  const std::string status = ReadStatus(thread);
  return (StatusNumber(status, "RssAnon").value_or(0) +
          StatusNumber(status, "VmSwap").value_or(0))
         << 10;
}

std::uint64_t LockedMemoryOf(HostPid thread) {
  return StatusNumber(ReadStatus(thread), "VmLck").value_or(0) << 10;
}

}  // namespace ssi
