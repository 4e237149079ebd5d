#include "deputy/stand_in/yama.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include <fmt/format.h>

#include "base/files.h"
#include "base/unique_fd.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// kernel.yama.ptrace_scope; 0 without Yama.
int YamaScope() {
  const auto text = ReadFile("/proc/sys/kernel/yama/ptrace_scope");
  return ParseNumber<int>(text.value_or("0").substr(0, 1)).value_or(0);
}

std::string YamaMessage(HostPid pid, int scope) {
  if (scope > 1) {
    return fmt::format(
        "this machine does not let users trace their programs "
        "(kernel.yama.ptrace_scope is {}); see `ssictl check`",
        scope);
  }
  return fmt::format(
      "it was not started by ssirun, and this machine lets only its ancestors "
      "trace it (kernel.yama.ptrace_scope is 1). In the shell that started it, "
      "run: exec ssirun --adopt {}\nOr, as root: sysctl "
      "kernel.yama.ptrace_scope=0",
      Raw(pid));
}

}  // namespace

std::string WhyNothingIsAdopted() {
  const int scope = YamaScope();
  return scope == 0 || ::geteuid() == 0
             ? ""
             : fmt::format(
                   "nothing can be adopted while kernel.yama.ptrace_scope is "
                   "{}. Start your shell with `exec ssirun \"$SHELL\"`, or, as "
                   "root: sysctl kernel.yama.ptrace_scope=0",
                   scope);
}

// Opening /proc/PID/mem needs the same permission as attaching (ptrace(2),
// PTRACE_MODE_ATTACH).
std::optional<std::string> WhyYamaForbids(HostPid pid) {
  const int scope = YamaScope();
  if (scope == 0) {
    return std::nullopt;
  }
  const auto memory = Open(ProcPath(pid, "mem"), O_RDONLY);
  return memory || memory.error().sys_errno != EACCES
             ? std::nullopt
             : std::optional(YamaMessage(pid, scope));
}

}  // namespace ssi
