// The x86-64 general registers of a stopped thread (ptrace's user_regs_struct),
// with operations to inspect, skip, replace and restart its syscall. Used by
// all code that handles ptrace stops, and stored in images.
#ifndef SSI_PROCESS_TRACING_REGISTERS_H_
#define SSI_PROCESS_TRACING_REGISTERS_H_

#include <sys/user.h>

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.h"

namespace ssi {

// The six arguments of a system call, in the kernel's order.
using CallArgs = std::array<std::uint64_t, 6>;

// Only this class accesses orig_rax.
//
// A thread that was stopped inside a syscall shows its number, and in result()
// either a restart code (kernel.h) or its result. When the thread resumes from
// a stop in the kernel's signal delivery path (an interrupt or signal stop, not
// a seccomp stop), the kernel restarts the syscall or fails it with EINTR,
// exactly as without a tracer (arch/x86/kernel/signal.c,
// arch_do_signal_or_restart).
class Registers {
 public:
  Registers() = default;
  explicit Registers(const user_regs_struct& raw) : raw_(raw) {}

  [[nodiscard]] bool InCall() const {
    return static_cast<std::int64_t>(raw_.orig_rax) >= 0;
  }
  // The number of the syscall that the thread is in or is entering.
  [[nodiscard]] std::uint64_t call_number() const { return raw_.orig_rax; }
  [[nodiscard]] CallArgs args() const {
    return {raw_.rdi, raw_.rsi, raw_.rdx, raw_.r10, raw_.r8, raw_.r9};
  }
  [[nodiscard]] bool IsInCallWith(std::uint64_t nr,
                                  const CallArgs& args) const {
    return InCall() && call_number() == nr && this->args() == args;
  }
  [[nodiscard]] std::int64_t result() const {
    return static_cast<std::int64_t>(raw_.rax);
  }
  [[nodiscard]] RemoteAddr ip() const { return RemoteAddr{raw_.rip}; }
  [[nodiscard]] RemoteAddr sp() const { return RemoteAddr{raw_.rsp}; }
  void set_ip(RemoteAddr address) { raw_.rip = Raw(address); }

  // Calls `change` on rip and on each general register except rsp.
  template <typename Change>
  void ForEachAddress(const Change& change) {
    for (auto* value :
         {&raw_.rip, &raw_.rax, &raw_.rbx, &raw_.rcx, &raw_.rdx, &raw_.rsi,
          &raw_.rdi, &raw_.rbp, &raw_.r8, &raw_.r9, &raw_.r10, &raw_.r11,
          &raw_.r12, &raw_.r13, &raw_.r14, &raw_.r15}) {
      change(*value);
    }
  }

  // Rewinds a thread that is just past `syscall`, so that it executes the
  // syscall again from the start.
  void RewindCall(std::uint64_t nr) {
    raw_.rax = nr;
    raw_.rip -= kSyscallLength;
    raw_.orig_rax = kNoCall;
  }
  // Returns true if the kernel has set the thread up to execute `nr` in
  // place of the interrupted syscall, which orig_rax still shows
  // (arch_do_signal_or_restart, arch/x86/kernel/signal.c).
  [[nodiscard]] bool AboutToRestart(std::uint64_t nr) const {
    return InCall() && raw_.rax == nr;
  }
  // Likewise for the `syscall` that precedes address `after`. Also works if the
  // thread was preempted just before it, when orig_rax shows no syscall.
  [[nodiscard]] bool AboutToRestart(std::uint64_t nr, RemoteAddr after) const {
    return raw_.rax == nr && raw_.rip + kSyscallLength == Raw(after);
  }
  // Undoes that setup, as if the syscall had just been interrupted with restart
  // code `code`.
  void UndoRestart(std::int64_t code) {
    if (!InCall()) {
      raw_.orig_rax = raw_.rax;
    }
    raw_.rip += kSyscallLength;
    raw_.rax = static_cast<std::uint64_t>(code);
  }
  // At a seccomp or syscall-entry stop: the kernel skips the call and the
  // thread sees `result`.
  void SkipCall(std::int64_t result) {
    raw_.orig_rax = kNoCall;
    raw_.rax = static_cast<std::uint64_t>(result);
  }
  // Changes the arguments of a syscall that will be restarted.
  void SetArgs(const CallArgs& args) {
    raw_.rdi = args[0];
    raw_.rsi = args[1];
    raw_.rdx = args[2];
    raw_.r10 = args[3];
    raw_.r8 = args[4];
    raw_.r9 = args[5];
  }
  // At a seccomp stop: substitutes another syscall.
  void ReplaceCall(std::uint64_t nr, const CallArgs& args) {
    raw_.orig_rax = nr;
    SetArgs(args);
  }
  // After ReplaceCall(), in each thread that returns from the substitute:
  // restores the original arguments.
  void ReturnTo(const Registers& before) {
    SetArgs(before.args());
    raw_.orig_rax = kNoCall;
  }
  // At a stop in the signal delivery path: completes the interrupted syscall
  // with `result`.
  void FinishCall(std::int64_t result) { SkipCall(result); }
  // As if a call had been interrupted just now with restart code `code`.
  void SetInterrupted(std::uint64_t nr, std::int64_t code) {
    raw_.orig_rax = nr;
    raw_.rax = static_cast<std::uint64_t>(code);
  }

  // Registers for executing `number(args)` at a `syscall` instruction.
  [[nodiscard]] Registers ForCall(RemoteAddr syscall_instruction,
                                  std::uint64_t nr, const CallArgs& args) const;
  // Registers for jumping to `entry` with rbx = `argument`, no stack and no
  // syscall in progress.
  [[nodiscard]] Registers ForJump(RemoteAddr entry, RemoteAddr argument) const;

  [[nodiscard]] const user_regs_struct& raw() const { return raw_; }
  [[nodiscard]] std::span<const std::byte> Bytes() const {
    return std::as_bytes(std::span(&raw_, 1));
  }

  // For a thread that is just past `syscall`: registers for executing another
  // syscall with that instruction.
  [[nodiscard]] Registers ForOtherCall(std::uint64_t nr,
                                       const CallArgs& args) const {
    return ForCall(RemoteAddr{raw_.rip - kSyscallLength}, nr, args);
  }

 private:
  static constexpr std::uint64_t kSyscallLength = 2;  // 0f 05
  static constexpr std::uint64_t kNoCall = ~std::uint64_t{0};
  user_regs_struct raw_{};
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_REGISTERS_H_
