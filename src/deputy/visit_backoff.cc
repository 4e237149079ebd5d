#include "deputy/visit_backoff.h"

#include <algorithm>
#include <utility>

namespace ssi::placement {

namespace {

using namespace std::chrono_literals;

struct BackoffLimits {
  Nanos worthwhile;  // the shortest stay that ends the backoff
  Nanos shortest;    // rest after such a stay
  Nanos first;       // rest after any other
  Nanos longest;     // unless the visits are expensive
};
// By Visit. An instruction is not traced, so it needs a moment to execute. The
// cause of a recall tends to last, such as a writer of a mapped file.
constexpr std::array<BackoffLimits, 3> kBackoffLimits = {{
    {40ms, 0ms, 20ms, 2s},
    {40ms, 2ms, 20ms, 2s},
    {2s, 50ms, 50ms, 5min},
}};
constexpr int kDowntimesPerStay = 3;
// Rests between worthwhile stays, and futile stays between the longest rests,
// each take one part in this many of a process's time.
constexpr int kOverheadRatio = 20;
// Beyond this, a process that did no work is taken to have slept.
constexpr Nanos kLongestFutileStay = 1s;

}  // namespace

Nanos VisitBackoff::Next(Visit visit, const Stay& stay) {
  const BackoffLimits& limits = kBackoffLimits.at(std::to_underlying(visit));
  Nanos& rest = rests_.at(std::to_underlying(visit));
  // On a slow link, remote accesses fill a long stay without any progress.
  const Nanos useful = visit == Visit::kInstruction
                           ? std::min(stay.length, stay.work)
                           : stay.length;
  if (useful <=
      std::max(limits.worthwhile, kDowntimesPerStay * stay.downtime)) {
    const Nanos cost =
        2 * stay.downtime + std::min(stay.length, kLongestFutileStay);
    rest = std::clamp(2 * rest, limits.first,
                      std::max(limits.longest, kOverheadRatio * cost));
  } else if (visit == Visit::kCall) {
    rest = limits.shortest;
  } else {
    // Keep what is affordable: the next burst is probably like the last.
    rest = std::max(limits.shortest, std::min(rest, useful / kOverheadRatio));
  }
  return rest;
}

}  // namespace ssi::placement
