#include "balancer/costs.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Weight of the newest sample in a moving average.
constexpr double kNewPart = 0.25;
// Smaller migrations measure the fixed cost, larger ones the bandwidth.
constexpr std::uint64_t kSmall = 16 << 20;
// Bounds on a single measurement, which may be an outlier.
constexpr Nanos kMinMove = 1ms;
constexpr Nanos kMaxMove = 5s;
constexpr double kMinRate = 1e5;
constexpr double kMaxRate = 20e9;

double Smoothed(double average, double latest) {
  return average + (latest - average) * kNewPart;
}

}  // namespace

void LinkCostTable::AddMove(const std::string& node, Nanos time,
                            std::uint64_t bytes) {
  if (time < kMinMove) {
    return;  // the process was already there
  }
  Costs known = Of(node);
  if (bytes < kSmall) {
    links_[node].move =
        Smoothed(InSeconds(known.move),
                 InSeconds(std::clamp<Nanos>(time - known.TransferTime(bytes),
                                             kMinMove, kMaxMove)));
    return;
  }
  Nanos sending = std::max<Nanos>(time - known.move, time / 10);
  const double rate = std::clamp(
      static_cast<double>(bytes) / InSeconds(sending), kMinRate, kMaxRate);
  // Average times, not rates: an average of rates would take too long to
  // converge on a slow link.
  auto& learned = links_[node].bytes_per_second;
  learned = 1 / Smoothed(1 / learned.value_or(rate), 1 / rate);
}

RoundTrip LinkCostTable::FindRoundTrip(const std::string& node) const {
  auto found = links_.find(node);
  return found == links_.end() ? RoundTrip() : found->second.round_trip;
}

Costs LinkCostTable::Of(const std::string& node) const {
  Costs costs;
  auto found = links_.find(node);
  if (found == links_.end()) {
    return costs;
  }
  // Sequential round trips needed to start a migration.
  constexpr int kTurns = 6;
  const Link& known = found->second;
  Nanos round_trip = known.round_trip.time();
  costs.call = std::max(costs.call, round_trip);
  costs.move =
      known.move ? InNanos(*known.move) : costs.move + kTurns * round_trip;
  costs.bytes_per_second =
      std::min(known.bytes_per_second.value_or(costs.bytes_per_second),
               known.capacity.value_or(kMaxRate));
  return costs;
}

}  // namespace ssi::balancer
