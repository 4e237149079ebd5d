#include "balancer/costs.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Of an average, the part that a new value is.
constexpr double kNewPart = 0.25;
// A move with less tells what one costs at least, and with more how quick the
// way is.
constexpr std::uint64_t kSmall = 16 << 20;
// One move may have met anything.
constexpr Nanos kLeastMove = 1ms;
constexpr Nanos kMostMove = 5s;
constexpr double kLeastRate = 1e5;
constexpr double kMostRate = 20e9;

double Mixed(double average, double latest) {
  return average + (latest - average) * kNewPart;
}

}  // namespace

void CostBook::AddMove(const std::string& node, Nanos time,
                       std::uint64_t bytes) {
  if (time < kLeastMove) {
    return;  // it was there already
  }
  Costs known = Of(node);
  if (bytes < kSmall) {
    links_[node].move =
        Mixed(InSeconds(known.move),
              InSeconds(std::clamp<Nanos>(time - known.SendingOf(bytes),
                                          kLeastMove, kMostMove)));
    return;
  }
  Nanos sending = std::max<Nanos>(time - known.move, time / 10);
  const double rate = std::clamp(
      static_cast<double>(bytes) / InSeconds(sending), kLeastRate, kMostRate);
  // Times are averaged: by rates a slow way would be believed only late.
  auto& learned = links_[node].bytes_per_second;
  learned = 1 / Mixed(1 / learned.value_or(rate), 1 / rate);
}

RoundTrip CostBook::FindRoundTrip(const std::string& node) const {
  auto found = links_.find(node);
  return found == links_.end() ? RoundTrip() : found->second.round_trip;
}

Costs CostBook::Of(const std::string& node) const {
  Costs costs;
  auto found = links_.find(node);
  if (found == links_.end()) {
    return costs;
  }
  // To begin a move takes a few questions and answers, one after the other.
  constexpr int kTurns = 6;
  const Link& known = found->second;
  Nanos round_trip = known.round_trip.time();
  costs.call = std::max(costs.call, round_trip);
  costs.move =
      known.move ? InNanos(*known.move) : costs.move + kTurns * round_trip;
  costs.bytes_per_second =
      std::min(known.bytes_per_second.value_or(costs.bytes_per_second),
               known.capacity.value_or(kMostRate));
  return costs;
}

}  // namespace ssi::balancer
