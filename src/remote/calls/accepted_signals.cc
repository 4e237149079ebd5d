#include "remote/calls/accepted_signals.h"

#include <algorithm>

#include "process/signals/signal_order.h"

namespace ssi {

void AcceptedSignals::Add(const QueuedSignal& signal) {
  int signo = signal.info.si_signo;
  auto& queue = queued_[Queue{signo, signal.of_thread}];
  if (queue.empty() || signo >= kFirstRealTime) {
    queue.push_back(signal.info);
  }
}

std::vector<int> AcceptedSignals::TakeCarriersToSend() {
  bool own = std::any_of(queued_.begin(), queued_.end(), [](const auto& entry) {
    return entry.first.of_thread;
  });
  std::vector<int> carriers;
  for (const auto& [queue, infos] : queued_) {
    if (queue.of_thread == own &&
        in_flight_.emplace(queue.signal, queue).second) {
      carriers.push_back(queue.signal);
    }
  }
  return carriers;
}

std::optional<siginfo_t> AcceptedSignals::Arrive(int signal) {
  auto carried = in_flight_.find(signal);
  if (carried == in_flight_.end()) {
    return std::nullopt;
  }
  auto queue = queued_.find(carried->second);
  in_flight_.erase(carried);
  siginfo_t info = queue->second.front();
  queue->second.pop_front();
  if (queue->second.empty()) {
    queued_.erase(queue);
  }
  return info;
}

void AcceptedSignals::Ignore(int signal) {
  auto carried = in_flight_.find(signal);
  for (bool of_thread : {true, false}) {
    Queue queue{signal, of_thread};
    if (carried == in_flight_.end() || carried->second != queue) {
      queued_.erase(queue);
    } else {
      queued_.at(queue).resize(1);
    }
  }
}

void AcceptedSignals::Lose(int signal) {
  (void)Arrive(signal);
}

std::vector<int> AcceptedSignals::InFlight() const {
  std::vector<int> signals;
  signals.reserve(in_flight_.size());
  for (const auto& [signal, queue] : in_flight_) {
    signals.push_back(signal);
  }
  return signals;
}

std::vector<QueuedSignal> AcceptedSignals::All() const {
  std::vector<QueuedSignal> all;
  for (const auto& [queue, infos] : queued_) {
    for (const auto& info : infos) {
      all.push_back({info, queue.of_thread});
    }
  }
  return all;
}

}  // namespace ssi
