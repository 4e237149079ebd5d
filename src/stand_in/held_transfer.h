#ifndef SSI_STAND_IN_HELD_TRANSFER_H_
#define SSI_STAND_IN_HELD_TRANSFER_H_

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/image.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"
#include "supervisor/transfers.h"

namespace ssi {

// A thread at home whose transfer (CutTransfer) a move or a freeze has cut
// short: the rest is done, and then the call gives what it gives when nobody
// stops it. Traced until then. A signal with a handler ends it, as it does
// natively.
//
// Owner:   whoever has its thread in TracedAtHome::transfers.
// Threads: the tracer's.
class HeldTransfer {
 public:
  // `cut`: as CutTransfer says.
  explicit HeldTransfer(const PendingCall& cut) : cut_(cut) {}

  // From a stop in which its registers say that the call gave `cut.done`. False
  // where nothing is left to do: it stays in its stop.
  Result<bool> Begin(const Tracee& tracee);
  // As HeldWait::OnStop.
  std::optional<int> OnStop(const Tracee& tracee, const Stop& stop);
  // At a stop of a freeze: puts its registers back to a call that gave what is
  // done by now. False where it must run on before that.
  bool Settle(const Tracee& tracee, const Stop& stop);

 private:
  // The part that comes next. False where there is none.
  bool NextPart(const Tracee& tracee);
  std::optional<int> OnResult(const Tracee& tracee);
  void MakePart(const Tracee& tracee);
  void Finish(const Tracee& tracee);
  [[nodiscard]] bool IsPart(const Registers& registers) const;

  PendingCall cut_;
  Registers saved_;
  supervisor::PartOfTransfer part_;
  bool in_call_ = false;
};

}  // namespace ssi

#endif  // SSI_STAND_IN_HELD_TRANSFER_H_
