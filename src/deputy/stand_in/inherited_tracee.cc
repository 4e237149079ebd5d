#include "deputy/stand_in/inherited_tracee.h"

#include <sched.h>
#include <sys/syscall.h>

#include <cstdint>

#include "process/memory/memory.h"
#include "process/tracing/tracee.h"

namespace ssi {

bool IsInheritedTracee(HostPid child) {
  const auto registers = Tracee(child).GetRegisters();
  if (!registers || registers->result() != 0) {
    return false;
  }
  std::uint64_t flags = 0;
  if (registers->call_number() == SYS_clone) {
    flags = registers->args()[0];
  } else if (registers->call_number() == SYS_clone3) {
    flags = ReadObject<std::uint64_t>(child, RemoteAddr{registers->args()[0]})
                .value_or(0);
  }
  return (flags & CLONE_PTRACE) != 0;
}

}  // namespace ssi
