// Saves and restores an ignored SIGTRAP's action around single-stepping, with
// injected rt_sigaction(2) calls. Used by time/leave_vdso.cc.
#ifndef SSI_PROCESS_TRACING_TRAP_ACTION_H_
#define SSI_PROCESS_TRACING_TRAP_ACTION_H_

#include <optional>

#include "base/result.h"
#include "process/kernel.h"
#include "process/tracing/tracee.h"

namespace ssi {

// If a program ignores SIGTRAP, a single step or breakpoint resets the action
// to the default, which is fatal (force_sig_info_to_task, kernel/signal.c).
class TrapAction {
 public:
  // Call on a stopped thread before stepping it. `syscall_instruction` is as
  // for an Injector.
  static Result<TrapAction> Read(const Tracee& tracee,
                                 RemoteAddr syscall_instruction);
  // Call after stepping.
  Status Restore() const;

 private:
  TrapAction(const Tracee& tracee, RemoteAddr syscall_instruction)
      : tracee_(tracee), instruction_(syscall_instruction) {}
  // Injects rt_sigaction with `action` as argument 1 (act) or 2 (oldact).
  Status Call(std::size_t argument, KernelSigaction& action) const;

  Tracee tracee_;
  RemoteAddr instruction_;
  std::optional<KernelSigaction> ignored_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_TRAP_ACTION_H_
