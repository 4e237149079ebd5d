#include "job/front/front_signals.h"

#include <algorithm>

namespace ssi {

void FrontSignals::Forget(Nanos now) {
  const Nanos oldest = waiting_.empty() ? now : waiting_.front().at;
  std::erase_if(heard_, [oldest](const Arrived& heard) {
    return heard.at < oldest - kBefore;
  });
}

void FrontSignals::OnWitnessed(const SentSignal& sent, Nanos now) {
  Forget(now);
  heard_.push_back({sent, now, now});
}

void FrontSignals::OnSignal(const SentSignal& sent, Nanos now) {
  Forget(now);
  waiting_.push_back({sent, now, now + kPause});
}

std::optional<Nanos> FrontSignals::TimeLeft(Nanos now) const {
  return waiting_.empty()
             ? std::nullopt
             : std::optional(std::max(waiting_.front().due - now, Nanos(0)));
}

const SentSignal* FrontSignals::Next(Nanos now) const {
  return waiting_.empty() || waiting_.front().due > now
             ? nullptr
             : &waiting_.front().sent;
}

bool FrontSignals::Postpone(Nanos now) {
  Arrived& first = waiting_.front();
  if (now - first.at >= kLongest) {
    return false;
  }
  first.due = now + kPause;
  return true;
}

std::optional<int> FrontSignals::Take() {
  const Arrived first = waiting_.front();
  waiting_.pop_front();
  const bool has_reached =
      std::ranges::any_of(heard_, [&first](const Arrived& heard) {
        return heard.sent == first.sent && heard.at >= first.at - kBefore;
      });
  return has_reached ? std::nullopt : std::optional(first.sent.signal);
}

}  // namespace ssi
