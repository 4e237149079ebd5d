#include "process/procfs/private_memory.h"

#include <fmt/format.h>

#include "base/files.h"
#include "process/procfs/status_text.h"

namespace ssi {

std::uint64_t PrivateMemoryOf(HostPid thread) {
  auto status = ReadFile(fmt::format("/proc/{}/status", Raw(thread)));
  if (!status) {
    return 0;
  }
  return (StatusNumber(*status, "RssAnon").value_or(0) +
          StatusNumber(*status, "VmSwap").value_or(0))
         << 10;
}

std::uint64_t LockedMemoryOf(HostPid thread) {
  auto status = ReadFile(fmt::format("/proc/{}/status", Raw(thread)));
  return status ? StatusNumber(*status, "VmLck").value_or(0) << 10 : 0;
}

}  // namespace ssi
