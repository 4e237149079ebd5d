#include "process/procfs/fd_info.h"

#include <utility>

#include "base/files.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {

FdInfo FdInfo::Read(HostPid pid, int fd) {
  return Parse(ReadProc(pid, fmt::format("fdinfo/{}", fd)).value_or(""));
}

FdInfo FdInfo::ReadOwn(int fd) {
  return Parse(ReadFile(fmt::format("/proc/self/fdinfo/{}", fd)).value_or(""));
}

FdInfo FdInfo::Parse(std::string text) {
  return {static_cast<int>(StatusNumber(text, "flags", 8).value_or(O_PATH)),
          ParseNumber<std::int64_t>(StatusField(text, "pos")).value_or(0),
          StatusNumber(text, "mnt_id").value_or(0), StatusNumber(text, "ino"),
          std::move(text)};
}

}  // namespace ssi
