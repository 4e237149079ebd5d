#ifndef SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_
#define SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_

#include <signal.h>

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "process/image.h"

namespace ssi {

// The signals that a thread of a guest has accepted and not been delivered yet,
// and which of them are on their way to it: a pure model.
//
// The kernel here knows them only as carriers, signals of the same number whose
// siginfo is replaced when they are delivered. Of each number one is on its way
// at a time: standard signals would melt into one. All are sent to the thread
// itself, which home's kernel has chosen; so those of the process's queue set
// out when all of the thread's own, which come first, have arrived.
class AcceptedSignals {
 public:
  // A standard signal that is in its queue already is not queued again, as
  // natively.
  void Add(const QueuedSignal& signal);
  // The numbers of the carriers to be sent now; they are on their way then.
  std::vector<int> SetOut();
  // A carrier has arrived: what it stands for. Nothing where none was sent.
  std::optional<siginfo_t> Arrive(int signal);
  // The program ignores them from now on: the kernel throws away the carrier
  // that is on its way, unless it arrives first, and knows of no others.
  void Ignore(int signal);
  // A carrier was thrown away by the kernel, and with it what it stands for.
  void Lose(int signal);

  [[nodiscard]] bool OnWay(int signal) const {
    return on_way_.contains(signal);
  }
  [[nodiscard]] std::vector<int> OnWay() const;
  // In the order in which they will be delivered.
  [[nodiscard]] std::vector<QueuedSignal> All() const;

 private:
  // Where a signal pends: the thread's queue, or that of the process.
  struct Queue {
    int signal = 0;
    bool of_thread = false;
    auto operator<=>(const Queue&) const = default;
  };

  std::map<Queue, std::deque<siginfo_t>> queued_;
  std::map<int, Queue> on_way_;  // by their numbers
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_ACCEPTED_SIGNALS_H_
