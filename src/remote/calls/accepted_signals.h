// Model of the signals that a guest thread has accepted from home but that have
// not been delivered yet. It does no I/O. AwaySignals uses it to decide which
// signals to send and which siginfo to deliver.
#ifndef SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_
#define SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_

#include <signal.h>

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "process/image.h"

namespace ssi {

// The local kernel sees only "carriers": signals with the same number, whose
// siginfo is replaced at delivery. Only one carrier per number is in flight,
// since standard signals would coalesce. All carriers are directed at the
// thread that the home kernel chose. To keep the native order, process-directed
// signals are sent only after all thread-directed ones have been delivered.
class AcceptedSignals {
 public:
  // As in the kernel, a standard signal that is already queued is dropped.
  void Add(const QueuedSignal& signal);
  // Returns the carriers to send now, and marks them as in flight.
  std::vector<int> TakeCarriersToSend();
  // Returns the siginfo for a delivered carrier, or nullopt if none was sent.
  std::optional<siginfo_t> Arrive(int signal);
  // Drops the queued instances of a signal that is now ignored. The carrier in
  // flight is kept: the kernel discards it, unless it is delivered first.
  void Ignore(int signal);
  // Drops the signal whose carrier the kernel has discarded.
  void Lose(int signal);

  [[nodiscard]] bool InFlight(int signal) const {
    return in_flight_.contains(signal);
  }
  [[nodiscard]] std::vector<int> InFlight() const;
  // Returns all signals in delivery order.
  [[nodiscard]] std::vector<QueuedSignal> All() const;

 private:
  // Identifies a pending queue: the thread's or the process's.
  struct Queue {
    int signal = 0;
    bool of_thread = false;
    auto operator<=>(const Queue&) const = default;
  };

  std::map<Queue, std::deque<siginfo_t>> queued_;
  std::map<int, Queue> in_flight_;  // by signal number
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_
