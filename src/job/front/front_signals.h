// Decides which signals were sent to ssirun alone and must be forwarded to CMD,
// by matching them against those that the witness received (front_witness.h).
// Pure logic, without clocks or processes. Used by Front.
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
  pid_t sender = 0;  // 0: the kernel, or outside our pid namespace
  friend bool operator==(const SentSignal&, const SentSignal&) = default;
};

// A signal sent to a process group, or in turn to every process of a session,
// tree or cgroup, reaches CMD directly. A signal sent to ssirun alone does not.
// Both look the same to ssirun, but a witness in CMD's group receives only the
// first kind. So each signal is delayed until its sender has had time to signal
// the witness too.
class FrontSignals {
 public:
  static constexpr Nanos kPause = std::chrono::milliseconds(5);
  // Maximum delay, for a sender that is waiting for a CPU.
  static constexpr Nanos kLongest = std::chrono::milliseconds(50);
  // A sender that starts with the children may reach ssirun this much later.
  static constexpr Nanos kBefore = std::chrono::milliseconds(20);

  void OnWitnessed(const SentSignal& sent, Nanos now);  // by the witness
  void OnSignal(const SentSignal& sent, Nanos now);

  // Returns the time until the oldest delayed signal is due.
  [[nodiscard]] std::optional<Nanos> TimeLeft(Nanos now) const;
  // Returns the oldest signal if it is due. All the witness's signals must be
  // passed to OnWitnessed() before Take().
  [[nodiscard]] const SentSignal* Next(Nanos now) const;
  // Delays the oldest signal further, as its sender may not be finished.
  // Returns false once it has waited for kLongest.
  bool Postpone(Nanos now);
  // Removes the oldest signal, and returns it if it was sent to ssirun alone.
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
