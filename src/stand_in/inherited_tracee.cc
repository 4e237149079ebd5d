#include "stand_in/inherited_tracee.h"

#include <sched.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cstdint>

#include "process/memory/memory.h"
#include "process/tracing/tracee.h"

namespace ssi {

std::optional<HostPid> FindInheritedTracee() {
  siginfo_t info{};
  // Ptrace stops are reported whatever is asked for.
  if (::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0 ||
      info.si_code != CLD_TRAPPED) {
    return std::nullopt;
  }
  const HostPid child{info.si_pid};
  const auto registers = Tracee(child).GetRegisters();
  if (!registers || registers->result() != 0) {
    return std::nullopt;
  }
  std::uint64_t flags = 0;
  if (registers->call_number() == SYS_clone) {
    flags = registers->args()[0];
  } else if (registers->call_number() == SYS_clone3) {
    flags = ReadObject<std::uint64_t>(child, RemoteAddr{registers->args()[0]})
                .value_or(0);
  }
  return (flags & CLONE_PTRACE) != 0 ? std::optional(child) : std::nullopt;
}

}  // namespace ssi
