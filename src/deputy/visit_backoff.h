// Decides how long a process rests at home after a visit, before it goes back
// to its node. It does no I/O. Used by placement::Machine.
#ifndef SSI_DEPUTY_VISIT_BACKOFF_H_
#define SSI_DEPUTY_VISIT_BACKOFF_H_

#include <array>
#include <cstdint>

#include "base/clock.h"

namespace ssi::placement {

// The cause of a visit.
enum class Visit : std::uint8_t { kCall, kInstruction, kRecall };

// The period on a remote node that a visit ends.
struct Stay {
  Nanos length{};
  Nanos work{};      // CPU time, less the cost of remote accesses
  Nanos downtime{};  // of the return
};

// The rest doubles after each stay that was not worth its two migrations, so a
// process that needs home all the time rarely migrates. A single stay that was
// worth them ends the backoff, so a burst of visits is soon forgotten.
class VisitBackoff {
 public:
  // Returns the rest for this visit. Only that after a syscall can be zero.
  Nanos Next(Visit visit, const Stay& stay);

 private:
  std::array<Nanos, 3> rests_{};  // the latest for each cause
};

}  // namespace ssi::placement

#endif  // SSI_DEPUTY_VISIT_BACKOFF_H_
