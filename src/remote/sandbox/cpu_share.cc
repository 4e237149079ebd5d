#include "remote/sandbox/cpu_share.h"

#include <string>

#include "base/files.h"
#include "process/procfs/proc_files.h"

namespace ssi {

void SetAutogroupNice(HostPid process, int nice) {
  auto file = ProcPath(process, "autogroup");
  std::string wanted = std::to_string(nice);
  auto now = ReadFile(file);  // "/autogroup-139 nice 10"
  if (now && !now->ends_with(" nice " + wanted + "\n")) {
    (void)WriteProcFile(file, wanted);
  }
}

}  // namespace ssi
