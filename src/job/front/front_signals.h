// Which signals were sent to ssirun alone. Values only: no clock, no process.
#ifndef SSI_JOB_FRONT_FRONT_SIGNALS_H_
#define SSI_JOB_FRONT_FRONT_SIGNALS_H_

#include <sys/types.h>

#include <chrono>
#include <deque>
#include <optional>
#include <vector>

#include "base/clock.h"

namespace ssi {

struct SentSignal {
  int signal = 0;
  pid_t sender = 0;  // 0: the kernel, or one that is not seen from here
  friend bool operator==(const SentSignal&, const SentSignal&) = default;
};

// What is sent to a process group, or to all of a session, a tree or a control
// group one after the other, reaches CMD by itself; what is sent to ssirun
// alone does not. ssirun cannot tell them apart, but a witness in CMD's group
// has had the one and not the other. So each signal waits until its sender can
// have come to the witness, too.
class FrontSignals {
 public:
  static constexpr Nanos kPause = std::chrono::milliseconds(5);
  // Where the sender has no CPU just now.
  static constexpr Nanos kLongest = std::chrono::milliseconds(50);
  // Who begins with the children comes to ssirun so much later.
  static constexpr Nanos kBefore = std::chrono::milliseconds(20);

  void OnHeard(const SentSignal& sent, Nanos now);  // by the witness
  void OnSignal(const SentSignal& sent, Nanos now);

  // How long until the first that waits is due.
  [[nodiscard]] std::optional<Nanos> TimeLeft(Nanos now) const;
  // The first one, if it is; all that the witness has had must be heard before
  // it is taken.
  [[nodiscard]] const SentSignal* Next(Nanos now) const;
  // Its sender may still be at it. False: it has waited long enough.
  bool Postpone(Nanos now);
  // Takes it out. The signal, if it was for ssirun alone.
  std::optional<int> Take();

 private:
  struct Arrived {
    SentSignal sent;
    Nanos at{};
    Nanos due{};
  };
  void Forget(Nanos now);

  std::deque<Arrived> waiting_;
  std::vector<Arrived> heard_;
};

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_SIGNALS_H_
