// Syscall injection with ptrace(2), like rr's AutoRemoteSyscalls: executes
// single syscalls in a stopped tracee, then restores its registers and signal
// mask. Used by the supervisors and by checkpoints when no agent is running.
#ifndef SSI_PROCESS_TRACING_INJECTOR_H_
#define SSI_PROCESS_TRACING_INJECTOR_H_

#include <cstdint>
#include <initializer_list>

#include "base/result.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Owner:      the caller, on its stack.
// Threads:    tracer thread only.
// Invariants: between Begin() and End(), signals are blocked in the tracee
//             (kAllSignals). A SIGSTOP that arrives meanwhile is suppressed,
//             and resent by End().
// Errors:     kGone if the tracee died; it must not be used again.
class Injector {
 public:
  // `syscall_instruction`: the address of a `syscall` (0f 05) in the tracee.
  static Result<Injector> Begin(const Tracee& tracee,
                                RemoteAddr syscall_instruction);

  // Returns the syscall's result or -errno. Continues through a
  // SECCOMP_RET_TRACE stop from the tracee's filter.
  Result<std::int64_t> Call(std::uint64_t nr, const CallArgs& args);
  // Like Call(), but turns -errno into an Error that names `what`.
  Result<std::uint64_t> MustCall(const char* what, std::uint64_t nr,
                                 const CallArgs& args);

  // Creates a thread with clone or clone3; needs PTRACE_O_TRACECLONE. The new
  // thread may not have reached its first stop yet.
  Result<HostPid> CloneThread(std::uint64_t nr, const CallArgs& args);

  // If Begin() was called in the signal-delivery-stop of `signal`, returns that
  // signal to the kernel, which appends it to its queue.
  Status RequeueCurrentSignal(int signal);

  // Starts a blocking syscall and interrupts it at once. Returns rax: a restart
  // code, or the result if it did not block. The caller must set the registers
  // afterwards.
  Result<std::int64_t> CallAndInterrupt(std::uint64_t nr, const CallArgs& args);

  // Restores the registers and the mask. The tracee stays stopped in the signal
  // delivery path.
  Status End();
  // An alternative to End() for a caller that sets its own registers. Leaves
  // all signals blocked and returns the original mask.
  [[nodiscard]] std::uint64_t KeepBlocked();

  [[nodiscard]] const Registers& saved() const { return saved_; }
  [[nodiscard]] std::uint64_t saved_mask() const { return mask_; }
  // Returns true if a SIGSTOP was suppressed and has not been resent yet.
  [[nodiscard]] bool stop_pending() const { return stop_pending_; }

 private:
  Injector(const Tracee& tracee, RemoteAddr syscall_instruction,
           const Registers& saved, std::uint64_t mask)
      : tracee_(tracee),
        instruction_(syscall_instruction),
        saved_(saved),
        mask_(mask) {}
  Status RunToTrap();

  Tracee tracee_;
  RemoteAddr instruction_;
  Registers saved_;
  std::uint64_t mask_;
  bool stop_pending_ = false;
  std::uint64_t cloned_ = 0;
};

// Finds a `syscall` instruction in a process's vdso.
Result<RemoteAddr> FindSyscallInstruction(HostPid pid);
Result<RemoteAddr> FindSyscallInstruction(HostPid pid, std::uint64_t vdso_start,
                                          std::uint64_t vdso_end);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_INJECTOR_H_
