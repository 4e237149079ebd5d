#include "supervisor/waits/held_transfer.h"

#include <cerrno>
#include <utility>

#include "process/kernel.h"
#include "process/signals/signal_queues.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/traced_run.h"
#include "supervisor/waits/transfer_trampoline.h"

namespace ssi {

Result<bool> HeldTransfer::Begin(const Tracee& tracee) {
  SSI_ASSIGN(saved_, tracee.GetRegisters());
  bool more = NextPart(tracee);
  if (more) {
    MakePart(tracee);
  }
  return more;
}

void HeldTransfer::MakePart(const Tracee& tracee) {
  (void)tracee.SetRegisters(
      saved_.ForOtherCall(static_cast<std::uint64_t>(part_.nr), part_.args));
  in_call_ = false;
  ResumeToSyscall(tracee);
}

bool HeldTransfer::NextPart(const Tracee& tracee) {
  const auto parts = RemainingParts(tracee.pid(), cut_);
  if (!parts.empty()) {
    part_ = parts.front();
  }
  return !parts.empty();
}

void HeldTransfer::LetGo(const Tracee& tracee) {
  is_letting_go_ = true;
  (void)tracee.Interrupt();
}

void HeldTransfer::Finish(const Tracee& tracee) {
  Registers over = saved_;
  over.FinishCall(static_cast<std::int64_t>(cut_.done));
  (void)tracee.SetRegisters(over);
}

bool HeldTransfer::IsPart(const Registers& registers) const {
  return registers.call_number() == static_cast<std::uint64_t>(part_.nr) &&
         registers.args()[1] == part_.args[1];
}

std::optional<int> HeldTransfer::OnStop(const Tracee& tracee,
                                        const Stop& stop) {
  switch (stop.kind) {
    case Stop::Kind::kSyscall:
      if (std::exchange(in_call_, !in_call_)) {
        return OnResult(tracee);
      }
      ResumeToSyscall(tracee);
      return std::nullopt;
    case Stop::Kind::kSignal:
      if (Ignores(tracee.pid(), stop.value)) {
        ResumeToSyscall(tracee, stop.value);
        return std::nullopt;
      }
      Finish(tracee);
      return stop.value;
    case Stop::Kind::kInterrupted:
      ResumeToSyscall(tracee);
      return std::nullopt;
    default:
      Finish(tracee);
      return 0;
  }
}

std::optional<int> HeldTransfer::OnResult(const Tracee& tracee) {
  auto registers = tracee.GetRegisters();
  auto queues = ReadSignalQueues(tracee.pid());
  std::int64_t result = registers ? registers->result() : -1;
  if (result > 0) {
    cut_.done += static_cast<std::uint64_t>(result);
  }
  bool whole =
      result > 0 && static_cast<std::uint64_t>(result) >= part_.args[2];
  bool cut = !whole && (result > 0 || IsRestart(result) || result == -EINTR);
  bool by_signal = cut && (!queues || queues->AnyNative());
  if ((!whole && !cut) || by_signal || !NextPart(tracee)) {
    Finish(tracee);
    return 0;
  }
  if (std::exchange(is_letting_go_, false)) {
    Finish(tracee);
    if (ContinueInTrampoline(tracee, cut_)) {
      return 0;
    }
  }
  MakePart(tracee);
  return std::nullopt;
}

bool HeldTransfer::Settle(const Tracee& tracee, const Stop& stop) {
  if (stop.kind == Stop::Kind::kSyscall && !std::exchange(in_call_, true)) {
    return false;  // syscall entry; the interrupt follows
  }
  auto registers = tracee.GetRegisters();
  if (!registers) {
    return true;
  }
  bool part_over = registers->InCall() && IsPart(*registers);
  if (part_over && registers->result() > 0) {
    cut_.done += static_cast<std::uint64_t>(registers->result());
  }
  Registers over = saved_;
  over.SetInterrupted(cut_.number, static_cast<std::int64_t>(cut_.done));
  (void)tracee.SetRegisters(over);
  return true;
}

}  // namespace ssi
