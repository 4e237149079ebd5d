#ifndef SSI_PROCESS_TRACING_TRAP_ACTION_H_
#define SSI_PROCESS_TRACING_TRAP_ACTION_H_

#include <optional>

#include "base/result.h"
#include "process/kernel.h"
#include "process/tracing/tracee.h"

namespace ssi {

// What a program that ignores SIGTRAP has set for it. The trap of a single step
// or a breakpoint sets that back to the default action, which ends it
// (force_sig_info_to_task, kernel/signal.c).
class TrapAction {
 public:
  // Of a stopped thread, before it makes steps. `syscall_instruction`: as for
  // an Injector.
  static Result<TrapAction> Read(const Tracee& tracee,
                                 RemoteAddr syscall_instruction);
  // After them.
  Status Restore() const;

 private:
  TrapAction(const Tracee& tracee, RemoteAddr syscall_instruction)
      : tracee_(tracee), instruction_(syscall_instruction) {}
  // rt_sigaction with `action` where its pointer number `argument` leads to.
  Status Call(std::size_t argument, KernelSigaction& action) const;

  Tracee tracee_;
  RemoteAddr instruction_;
  std::optional<KernelSigaction> ignored_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_TRAP_ACTION_H_
