// A thin wrapper of ptrace(2) and waitid(2) for one seized thread, with errors
// as values. Used by both supervisors and by checkpoints.
#ifndef SSI_PROCESS_TRACING_TRACEE_H_
#define SSI_PROCESS_TRACING_TRACEE_H_

#include <signal.h>
#include <sys/ptrace.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/kernel.h"
#include "process/tracing/registers.h"
#include "process/tracing/wait_status.h"

namespace ssi {

// Owner:   the tracer. A plain value: copying it does not attach again.
// Threads: only the thread that called Seize(), to which ptrace is bound.
// Errors:  kGone if the thread is dead or not stopped (ESRCH means either). The
//          caller must stop using it; its exit is reported by waiting.
class Tracee {
 public:
  explicit Tracee(HostPid pid) : pid_(pid) {}
  [[nodiscard]] HostPid pid() const { return pid_; }

  Status Seize(unsigned long options) const;
  Status Interrupt() const;
  // Resumes the thread and delivers `signal` (0: none).
  Status Continue(int signal = 0) const;
  // PTRACE_LISTEN: keeps the thread in its group-stop, as its parent expects.
  Status Listen() const;
  Status StepToSyscall(int signal = 0) const;
  Status SingleStep(int signal = 0) const;
  Status Detach(int signal = 0) const;
  Status SetOptions(unsigned long options) const;

  // Blocks until the thread changes state. An exit is reported but not reaped:
  // only the event loop reaps, so that it never misses a status.
  Result<Stop> Wait() const;
  // Like Wait(), but returns nullopt after `limit`. SIGCHLD must be blocked in
  // this thread. A SIGCHLD consumed here is raised again for the event loop,
  // which must then check all children.
  Result<std::optional<Stop>> WaitFor(std::chrono::nanoseconds limit) const;

  // These leave the stop to be reported again, and tell an exit stop from an
  // exit.
  Result<Stop> Peek() const;
  Result<std::optional<Stop>> PeekNow() const;

  Result<Registers> GetRegisters() const;
  Status SetRegisters(const Registers& registers) const;
  // The XSAVE area as NT_X86_XSTATE gives it: x87, SSE, AVX, AVX-512, PKRU.
  Result<std::vector<std::byte>> GetExtendedState() const;
  Status SetExtendedState(std::span<const std::byte> state) const;
  Result<std::uint64_t> GetSignalMask() const;
  Status SetSignalMask(std::uint64_t mask) const;
  Result<siginfo_t> GetSignalInfo() const;
  Status SetSignalInfo(const siginfo_t& info) const;
  // `area` is 0 if none is registered. Returns kUnsupported before Linux 5.13.
  Result<RseqConfiguration> GetRseq() const;
  // Returns true if syscall user dispatch is on (prctl(2),
  // PR_SET_SYSCALL_USER_DISPATCH), which can turn the thread's syscalls,
  // including injected ones, into SIGSYS. Always false before Linux 6.4, which
  // cannot report it.
  Result<bool> HasUserDispatch() const;
  Result<std::uint64_t> GetEventMessage() const;
  // At a syscall or seccomp stop: which call, or its result.
  Result<__ptrace_syscall_info> GetCallInfo() const;

 private:
  Result<std::optional<Stop>> TakeStop(int extra_flags) const;

  HostPid pid_;
};

// Like Tracee::PeekNow(), for the ptrace stops and exits of all children.
std::optional<std::pair<HostPid, Stop>> PeekAnyChild();

bool IsTracedByThisThread(HostPid thread);

// All signals except SIGTRAP, which our steps and breakpoints raise. If it were
// blocked, the kernel would reset the program's action for it in order to force
// delivery (kernel/signal.c, force_sig_info_to_task).
constexpr std::uint64_t kAllSignals = ~(std::uint64_t{1} << (5 - 1));

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_TRACEE_H_
