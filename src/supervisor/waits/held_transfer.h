// Completes a partial write or receive (FindPartialTransfer) that a freeze or
// migration interrupted. The thread, at home, transfers the rest under
// PTRACE_SYSCALL, and its syscall then returns the full count. Created by
// TracedAtHome; the deputy and Freeze() pass in the stops.
#ifndef SSI_SUPERVISOR_WAITS_HELD_TRANSFER_H_
#define SSI_SUPERVISOR_WAITS_HELD_TRANSFER_H_

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/image.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"
#include "supervisor/transfers.h"

namespace ssi {

// A signal with a handler ends the transfer early, as it does natively.
//
// Owner:   TracedAtHome::transfers.
// Threads: tracer thread only.
class HeldTransfer {
 public:
  // `cut` is the result of FindPartialTransfer().
  explicit HeldTransfer(const PendingCall& cut) : cut_(cut) {}

  // Call in a stop in which the syscall's result is `cut.done`. Returns false,
  // leaving the thread stopped, if nothing remains to transfer.
  Result<bool> Begin(const Tracee& tracee);
  // As HeldWait::OnStop.
  std::optional<int> OnStop(const Tracee& tracee, const Stop& stop);
  // At a stop during a freeze: restores the registers of the original syscall,
  // with the bytes done so far as its result. Returns false if the thread must
  // run further first.
  bool Settle(const Tracee& tracee, const Stop& stop);
  // Asks for the rest to be transferred untraced (transfer_trampoline.h). May
  // have to be repeated until OnStop() reports the end.
  void LetGo(const Tracee& tracee);

 private:
  // Computes the next part. Returns false if there is none.
  bool NextPart(const Tracee& tracee);
  std::optional<int> OnResult(const Tracee& tracee);
  void MakePart(const Tracee& tracee);
  void Finish(const Tracee& tracee);
  [[nodiscard]] bool IsPart(const Registers& registers) const;

  PendingCall cut_;
  Registers saved_;
  supervisor::PartOfTransfer part_;
  bool in_call_ = false;
  bool is_letting_go_ = false;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_WAITS_HELD_TRANSFER_H_
