#include "process/tracing/tracee.h"

#include <elf.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/fiber.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/child_events.h"
#include "process/tracing/shared_tracer.h"

namespace ssi {

namespace {

// glibc's ptrace is variadic with an enum; the kernel's takes longs.
long Ptrace(int request, HostPid pid, std::uint64_t address,
            std::uint64_t data) {
  return ::ptrace(static_cast<__ptrace_request>(request), Raw(pid),
                  reinterpret_cast<void*>(address),
                  reinterpret_cast<void*>(data));
}

std::uint64_t PointerValue(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

Status Do(const char* name, int request, HostPid pid, std::uint64_t address,
          std::uint64_t data) {
  if (request == PTRACE_CONT || request == PTRACE_SYSCALL ||
      request == PTRACE_SINGLESTEP || request == PTRACE_INTERRUPT) {
    ChildEvents::Expect(pid);
  }
  if (SharedTracer* shared = SharedTracer::Current()) {
    if (auto handled = shared->Request(request, pid, data)) {
      return *std::move(handled);
    }
  }
  if (Ptrace(request, pid, address, data) != 0) {
    return FailErrno(errno, "ptrace {} of {}", name, Raw(pid));
  }
  return {};
}

// For a stop, waitid's si_status is the upper part of waitpid's status: event
// and signal.
Stop StopOf(const siginfo_t& info) {
  if (info.si_code == CLD_EXITED) {
    return Stop{Stop::Kind::kExited, info.si_status, info.si_status << 8};
  }
  if (info.si_code == CLD_KILLED || info.si_code == CLD_DUMPED) {
    return Stop{Stop::Kind::kKilled, info.si_status, info.si_status};
  }
  constexpr int kStopped = 0x7f;
  return DecodeWaitStatus((info.si_status << 8) | kStopped);
}

// Ptrace stops are reported whatever the flags.
Result<std::optional<Stop>> PeekAt(HostPid pid, int flags) {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(Raw(pid)), &info,
               WEXITED | WNOWAIT | __WALL | flags) != 0 &&
      errno != EINTR) {
    return FailErrno(errno == ECHILD ? ESRCH : errno, "wait for {}", Raw(pid));
  }
  return info.si_pid == 0 ? std::nullopt : std::optional(StopOf(info));
}

// A SIGCHLD consumed here may be for another child or for a later event, so it
// is raised again for the event loop.
class ChildSignalWait {
 public:
  ChildSignalWait() = default;
  ChildSignalWait(const ChildSignalWait&) = delete;
  ChildSignalWait& operator=(const ChildSignalWait&) = delete;
  ~ChildSignalWait() { PassOn(); }

  void PassOn() {
    if (std::exchange(taken_, false)) {
      ::kill(::getpid(), SIGCHLD);
    }
  }

  // Returns false if none came.
  bool Await(Nanos limit = kLongest) {
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    const timespec wait{0, std::min(limit, kLongest).count()};
    siginfo_t info{};
    const bool came = ::sigtimedwait(&child, &info, &wait) == SIGCHLD;
    if (came && info.si_code > 0) {
      ChildEvents::Expect(HostPid{info.si_pid});
    }
    taken_ |= came;
    return came;
  }

 private:
  // A SIGCHLD can merge with an earlier one that is still pending.
  static constexpr Nanos kLongest = std::chrono::milliseconds(10);

  bool taken_ = false;
};

// The shared tracer is not reentrant, so its own waits must block.
bool MayYieldInWait() {
  return Fiber::CanYield() &&
         (!SharedTracer::Exists() || SharedTracer::Current() != nullptr);
}

// Whether ChildSignalWait is woken in this thread.
bool ReceivesChildSignals() {
  sigset_t blocked;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  return sigismember(&blocked, SIGCHLD) == 1 && ::gettid() == ::getpid();
}

// Repeats `poll` until it has a stop. A blocking waitid(2) could last for ever:
// the exit of a leader is reported only after its other threads have been
// reaped.
Result<Stop> PollUntilStop(HostPid pid, const auto& poll) {
  ChildSignalWait child_signal;
  for (bool is_zombie = false;;) {
    SSI_ASSIGN(const std::optional<Stop> stop, poll());
    if (stop) {
      return *stop;
    }
    if (is_zombie) {
      return FailErrno(ESRCH, "wait for {}", Raw(pid));
    }
    is_zombie = !child_signal.Await() &&
                StatusField(ReadStatus(pid), "State").starts_with('Z');
  }
}

// Larger than every XSAVE area of today (AMX: 11 KiB).
constexpr std::size_t kMaxExtendedState = 16384;

}  // namespace

Status Tracee::Seize(unsigned long options) const {
  return Do("SEIZE", PTRACE_SEIZE, pid_, 0, options);
}
Status Tracee::Interrupt() const {
  return Do("INTERRUPT", PTRACE_INTERRUPT, pid_, 0, 0);
}
Status Tracee::Continue(int signal) const {
  return Do("CONT", PTRACE_CONT, pid_, 0, static_cast<unsigned>(signal));
}
Status Tracee::Listen() const {
  return Do("LISTEN", PTRACE_LISTEN, pid_, 0, 0);
}
Status Tracee::StepToSyscall(int signal) const {
  return Do("SYSCALL", PTRACE_SYSCALL, pid_, 0, static_cast<unsigned>(signal));
}
Status Tracee::SingleStep(int signal) const {
  return Do("SINGLESTEP", PTRACE_SINGLESTEP, pid_, 0,
            static_cast<unsigned>(signal));
}
Status Tracee::Detach(int signal) const {
  return Do("DETACH", PTRACE_DETACH, pid_, 0, static_cast<unsigned>(signal));
}
Status Tracee::SetOptions(unsigned long options) const {
  return Do("SETOPTIONS", PTRACE_SETOPTIONS, pid_, 0, options);
}

Result<Stop> Tracee::Peek() const {
  return PollUntilStop(pid_, [this] { return PeekNow(); });
}

Result<std::optional<Stop>> Tracee::PeekNow() const {
  return PeekAt(pid_, WNOHANG);
}

std::optional<std::pair<HostPid, Stop>> PeekAnyChild() {
  siginfo_t info{};
  ::waitid(P_ALL, 0, &info, WEXITED | WNOWAIT | __WALL | WNOHANG);
  return info.si_pid == 0
             ? std::nullopt
             : std::optional(std::pair(HostPid{info.si_pid}, StopOf(info)));
}

bool IsTracedByThisThread(HostPid thread) {
  return StatusNumber(ReadStatus(thread), "TracerPid") ==
         static_cast<std::uint64_t>(::gettid());
}

Result<std::optional<Stop>> Tracee::TakeStop(int extra_flags) const {
  SharedTracer* shared = SharedTracer::Current();
  if (shared != nullptr && !shared->BeginWait(pid_)) {
    return FailErrno(ESRCH, "wait for {}", Raw(pid_));
  }
  SSI_ASSIGN(const auto stop, PeekAt(pid_, WSTOPPED | extra_flags));
  if (!stop || (shared != nullptr && shared->Intercept(pid_, *stop))) {
    return std::nullopt;
  }
  if (stop->Dead()) {
    return stop;
  }
  // PTRACE_EVENT_EXIT counts as an exit, and likewise is not consumed here.
  if (stop->kind == Stop::Kind::kExiting) {
    return Stop{Stop::Kind::kExited, 0, stop->raw};
  }
  siginfo_t info{};
  const auto id = static_cast<id_t>(Raw(pid_));
  if (::waitid(P_PID, id, &info, WSTOPPED | __WALL | WNOHANG) != 0 ||
      info.si_pid == 0) {
    return std::nullopt;  // killed in between: poll again
  }
  return StopOf(info);
}

Result<Stop> Tracee::Wait() const {
  if (MayYieldInWait()) {
    Fiber::YieldIfDue();
  }
  for (;;) {
    // It may depend on other threads that the shared tracer must resume.
    const SharedTracer* shared = SharedTracer::Current();
    const bool serves_others =
        (shared != nullptr && shared->TracesWholeJob()) || MayYieldInWait();
    if (!serves_others && ReceivesChildSignals()) {
      return PollUntilStop(pid_, [this] { return TakeStop(WNOHANG); });
    }
    SSI_ASSIGN(auto stop,
               serves_others ? WaitFor(std::chrono::seconds(1)) : TakeStop(0));
    if (stop) {
      return *stop;
    }
  }
}

Result<std::optional<Stop>> Tracee::WaitFor(
    std::chrono::nanoseconds limit) const {
  timespec start{};
  ::clock_gettime(CLOCK_MONOTONIC, &start);
  ChildSignalWait child_signal;
  for (;;) {
    auto stop = TakeStop(WNOHANG);
    if (!stop || *stop) {
      return stop;
    }
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    auto passed = std::chrono::seconds(now.tv_sec - start.tv_sec) +
                  std::chrono::nanoseconds(now.tv_nsec - start.tv_nsec);
    if (passed >= limit) {
      return std::nullopt;
    }
    if (MayYieldInWait()) {
      constexpr Nanos kPatience = std::chrono::microseconds(500);
      if (passed < kPatience) {
        child_signal.Await(kPatience - passed);
      } else {
        child_signal.PassOn();
        Fiber::Yield();
      }
      continue;
    }
    // Most stops come at once, and polling all threads takes longer.
    if (passed > std::chrono::milliseconds(1)) {
      PollSharedTracer();
    }
    child_signal.Await(limit - passed);
  }
}

Result<Registers> Tracee::GetRegisters() const {
  user_regs_struct raw{};
  SSI_TRY(Do("GETREGS", PTRACE_GETREGS, pid_, 0, PointerValue(&raw)));
  return Registers(raw);
}

Status Tracee::SetRegisters(const Registers& registers) const {
  return Do("SETREGS", PTRACE_SETREGS, pid_, 0, PointerValue(&registers.raw()));
}

Result<std::vector<std::byte>> Tracee::GetExtendedState() const {
  std::vector<std::byte> state(kMaxExtendedState);
  iovec vector{state.data(), state.size()};
  SSI_TRY(Do("GETREGSET", PTRACE_GETREGSET, pid_, NT_X86_XSTATE,
             PointerValue(&vector)));
  state.resize(vector.iov_len);
  return state;
}

Status Tracee::SetExtendedState(std::span<const std::byte> state) const {
  iovec vector{const_cast<std::byte*>(state.data()), state.size()};
  return Do("SETREGSET", PTRACE_SETREGSET, pid_, NT_X86_XSTATE,
            PointerValue(&vector));
}

Result<std::uint64_t> Tracee::GetSignalMask() const {
  std::uint64_t mask = 0;
  SSI_TRY(Do("GETSIGMASK", PTRACE_GETSIGMASK, pid_, sizeof mask,
             PointerValue(&mask)));
  return mask;
}

// kAllSignals leaves SIGTRAP unblocked for our traps. If the program has a
// SIGTRAP pending, block it too so that it is not delivered.
Status Tracee::SetSignalMask(std::uint64_t mask) const {
  if (mask == kAllSignals) {
    auto queues = ReadSignalQueues(pid_);
    mask |= queues && queues->IsPending(SIGTRAP) ? SignalBit(SIGTRAP) : 0;
  }
  return Do("SETSIGMASK", PTRACE_SETSIGMASK, pid_, sizeof mask,
            PointerValue(&mask));
}

Result<siginfo_t> Tracee::GetSignalInfo() const {
  siginfo_t info{};
  SSI_TRY(Do("GETSIGINFO", PTRACE_GETSIGINFO, pid_, 0, PointerValue(&info)));
  return info;
}

Status Tracee::SetSignalInfo(const siginfo_t& info) const {
  return Do("SETSIGINFO", PTRACE_SETSIGINFO, pid_, 0, PointerValue(&info));
}

Result<RseqConfiguration> Tracee::GetRseq() const {
  RseqConfiguration rseq{};
  if (Ptrace(kPtraceGetRseqConfiguration, pid_, sizeof rseq,
             PointerValue(&rseq)) < 0) {
    int err = errno;
    if (err == EIO || err == EINVAL) {
      return Fail(ErrorCode::kUnsupported, "PTRACE_GET_RSEQ_CONFIGURATION");
    }
    return FailErrno(err, "ptrace GET_RSEQ_CONFIGURATION of {}", Raw(pid_));
  }
  return rseq;
}

Result<bool> Tracee::HasUserDispatch() const {
  // struct ptrace_sud_config: mode, selector, offset, len
  std::array<std::uint64_t, 4> config{};
  if (Ptrace(kPtraceGetUserDispatch, pid_, sizeof config,
             PointerValue(config.data())) < 0) {
    int err = errno;
    if (err == EIO || err == EINVAL) {
      return false;
    }
    return FailErrno(err, "ptrace GET_SYSCALL_USER_DISPATCH_CONFIG of {}",
                     Raw(pid_));
  }
  return config[0] != 0;  // PR_SYS_DISPATCH_OFF
}

Result<std::uint64_t> Tracee::GetEventMessage() const {
  unsigned long message = 0;
  SSI_TRY(
      Do("GETEVENTMSG", PTRACE_GETEVENTMSG, pid_, 0, PointerValue(&message)));
  return message;
}

// The exit of a call that fails with ENOSYS looks like an entry.
static Result<__ptrace_syscall_info> CallInfoFromRegisters(
    const Tracee& thread) {
  constexpr int kSyscallStop = SIGTRAP | 0x80;
  constexpr int kSeccompStop = SIGTRAP | PTRACE_EVENT_SECCOMP << 8;
  SSI_ASSIGN(const siginfo_t stop, thread.GetSignalInfo());
  SSI_ASSIGN(const Registers registers, thread.GetRegisters());
  __ptrace_syscall_info info{};
  if (stop.si_code == kSeccompStop) {
    SSI_ASSIGN(const std::uint64_t data, thread.GetEventMessage());
    info.op = PTRACE_SYSCALL_INFO_SECCOMP;
    info.seccomp = {
        registers.call_number(), {}, static_cast<std::uint32_t>(data)};
    std::ranges::copy(registers.args(), info.seccomp.args);
  } else if (stop.si_code == kSyscallStop && registers.result() == -ENOSYS) {
    info.op = PTRACE_SYSCALL_INFO_ENTRY;
    info.entry.nr = registers.call_number();
    std::ranges::copy(registers.args(), info.entry.args);
  } else if (stop.si_code == kSyscallStop) {
    info.op = PTRACE_SYSCALL_INFO_EXIT;
    info.exit.rval = registers.result();
    info.exit.is_error = registers.result() < 0 ? 1 : 0;
  }
  return info;
}

Result<__ptrace_syscall_info> Tracee::GetCallInfo() const {
  __ptrace_syscall_info info{};
  if (Ptrace(PTRACE_GET_SYSCALL_INFO, pid_, sizeof info, PointerValue(&info)) <
      0) {
    return errno == EIO
               ? CallInfoFromRegisters(*this)  // before Linux 5.3
               : FailErrno(errno, "ptrace GET_SYSCALL_INFO of {}", Raw(pid_));
  }
  return info;
}

}  // namespace ssi
