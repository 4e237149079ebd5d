#include "process/time/leave_vdso.h"

#include <signal.h>

#include <array>
#include <cerrno>
#include <optional>
#include <set>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/time/cpu_clocks.h"
#include "process/tracing/injector.h"
#include "process/tracing/signal_requeue.h"
#include "process/tracing/trap_action.h"

namespace ssi {

namespace {

// Reading a clock takes fewer than a hundred instructions, and starts over
// whenever the time page is updated. The kernel does that every 1 to 10 ms, but
// in a virtual machine that uses its host's clock every single step does.
constexpr int kMaxSteps = 10'000;

// A copy of the vDSO's code. Reads() is true if `ip` is inside it and not at
// one of its original `syscall` instructions.
class Vdso {
 public:
  static Result<Vdso> Read(HostPid pid, const Vma& vma) {
    Vdso vdso;
    vdso.start_ = vma.start;
    vdso.code_.resize(vma.size());
    SSI_TRY(ReadMemory(pid, RemoteAddr{vma.start}, vdso.code_));
    return vdso;
  }
  [[nodiscard]] bool Reads(RemoteAddr ip) const {
    std::uint64_t at = Raw(ip) - start_;
    bool inside = Raw(ip) >= start_ && at + 1 < code_.size();
    bool call = inside && code_[at] == std::byte{0x0f} &&
                code_[at + 1] == std::byte{0x05};
    return inside && (!call || InCpuClocks(ip));
  }
  [[nodiscard]] bool InCpuClocks(RemoteAddr ip) const {
    return IsInCpuClocks(code_, Raw(ip) - start_);
  }

 private:
  std::uint64_t start_ = 0;
  std::vector<std::byte> code_;
};

// Signals intercepted while stepping, to be requeued afterwards.
struct InterceptedSignals {
  bool stop = false;              // a SIGSTOP
  std::optional<siginfo_t> trap;  // a SIGTRAP that was sent to the program
};

// No clock function executes a syscall that a guest's filter traps, so the
// program has put its own code there. Skips the syscall and makes the thread
// fault.
Status FaultInstead(const Tracee& tracee) {
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  registers.SkipCall(-ENOSYS);
  registers.set_ip(RemoteAddr{0});
  return tracee.SetRegisters(registers);
}

// Waits for a resumed thread to trap. Returns false if it stopped for another
// signal. `resume` resumes it after unrelated stops.
template <typename ResumeFunction>
Result<bool> AfterTrap(const Tracee& tracee, InterceptedSignals& taken,
                       const ResumeFunction& resume) {
  for (;;) {
    SSI_ASSIGN(Stop stop, tracee.Wait());
    if (stop.Dead()) {
      return Fail(ErrorCode::kGone, "process {} died: {}", Raw(tracee.pid()),
                  stop.Describe());
    }
    if (stop.kind == Stop::Kind::kSignal && stop.value == SIGTRAP) {
      if (IsSentTrap(tracee, stop)) {
        // If the step's own trap came later it is lost, because only one
        // SIGTRAP can be pending.
        SSI_ASSIGN(taken.trap, tracee.GetSignalInfo());
      }
      return true;
    }
    if (stop.kind == Stop::Kind::kSignal && stop.value != SIGSTOP) {
      // A bad result pointer. The thread will fault again when it resumes.
      return false;
    }
    if (stop.kind == Stop::Kind::kSeccomp) {
      SSI_TRY(FaultInstead(tracee));
    }
    taken.stop |= stop.kind == Stop::Kind::kSignal;
    SSI_TRY(resume());
  }
}

Result<bool> Step(const Tracee& tracee, InterceptedSignals& taken) {
  SSI_TRY(tracee.SingleStep());
  return AfterTrap(tracee, taken, [&] { return tracee.SingleStep(); });
}

// Returns the first return address on the stack for which `should_step` is
// false. A function sets its frame pointer before any loop, because the vDSO is
// built with -fno-omit-frame-pointer (arch/x86/entry/vdso/Makefile).
std::optional<RemoteAddr> ReturnOf(HostPid pid, const Registers& registers,
                                   const StepPredicate& should_step) {
  struct Frame {
    std::uint64_t caller = 0;
    RemoteAddr back{};
  };
  constexpr int kDeepest = 4;
  std::uint64_t at = registers.raw().rbp;
  for (int i = 0; i < kDeepest; ++i) {
    auto frame = ReadObject<Frame>(pid, RemoteAddr{at});
    if (!frame) {
      break;
    }
    if (!should_step(frame->back)) {
      return frame->back;
    }
    at = frame->caller;
  }
  return std::nullopt;
}

// Runs the thread to a temporary breakpoint at `address`. Returns false if it
// stopped for another signal.
Result<bool> RunTo(const Tracee& tracee, RemoteAddr address,
                   InterceptedSignals& taken) {
  constexpr std::array kTrap = {std::byte{0xcc}};  // int3
  SSI_ASSIGN(auto memory, MemoryFile::Open(tracee.pid()));
  std::array<std::byte, 1> code{};
  SSI_TRY(memory.Read(address, code));
  SSI_TRY(memory.Write(address, kTrap));
  auto run = [&]() -> Result<bool> {
    SSI_TRY(tracee.Continue());
    return AfterTrap(tracee, taken, [&] { return tracee.Continue(); });
  };
  auto trapped = run();
  SSI_TRY(memory.Write(address, code));
  if (!trapped || !*trapped) {
    return trapped;
  }
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  if (registers.ip() == address + code.size()) {
    registers.set_ip(address);
    SSI_TRY(tracee.SetRegisters(registers));
  }
  return true;
}

}  // namespace

Status StepWhile(const Tracee& tracee, const StepPredicate& should_step) {
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  SSI_ASSIGN(std::uint64_t mask, tracee.GetSignalMask());
  // A fault whose signal is blocked would reset that signal's handler.
  SSI_TRY(tracee.SetSignalMask(kAllSignals &
                               ~(SignalBit(SIGSEGV) | SignalBit(SIGBUS))));
  InterceptedSignals taken;
  int steps = 0;
  std::set<RemoteAddr> seen;
  for (bool stepped = true;
       stepped && should_step(registers.ip()) && steps < kMaxSteps; ++steps) {
    // A repeated ip means a loop, which may never finish under single-stepping.
    auto back = seen.insert(registers.ip()).second
                    ? std::nullopt
                    : ReturnOf(tracee.pid(), registers, should_step);
    SSI_ASSIGN(stepped,
               back ? RunTo(tracee, *back, taken) : Step(tracee, taken));
    SSI_ASSIGN(registers, tracee.GetRegisters());
  }
  if (taken.trap) {
    SSI_TRY(RequeueSignal(tracee, *taken.trap, taken.stop));
  }
  if (taken.stop) {
    StopAgain(tracee.pid());
  }
  SSI_TRY(tracee.SetSignalMask(mask));
  if (steps == kMaxSteps) {
    return Fail(ErrorCode::kRetry, "it does not finish reading a clock");
  }
  return {};
}

Status LeaveVdso(const Tracee& tracee, const std::vector<Vma>& vmas) {
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  const Vma* vma = FindVma(vmas, Raw(registers.ip()));
  if (vma == nullptr || vma->kind != Vma::Kind::kVdso) {
    return {};
  }
  SSI_ASSIGN(Vdso vdso, Vdso::Read(tracee.pid(), *vma));
  if (registers.InCall()) {
    if (!vdso.InCpuClocks(registers.ip())) {
      return {};
    }
    // None of the patch's syscalls blocks, so this one has completed.
    registers.FinishCall(registers.result());
    SSI_TRY(tracee.SetRegisters(registers));
  }
  if (!vdso.Reads(registers.ip())) {
    return {};
  }
  SSI_ASSIGN(RemoteAddr syscall,
             FindSyscallInstruction(tracee.pid(), vma->start, vma->end));
  SSI_ASSIGN(auto trap, TrapAction::Read(tracee, syscall));
  auto left =
      StepWhile(tracee, [&vdso](RemoteAddr ip) { return vdso.Reads(ip); });
  SSI_TRY(trap.Restore());
  return left;
}

}  // namespace ssi
