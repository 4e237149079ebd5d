#include "node/adopting/adoption_history.h"

#include <algorithm>
#include <utility>

namespace ssi {

namespace {

// The same limits as a job uses.
constexpr int kMaxPastLines = 200;
constexpr int kMaxPastHops = 20;

template <typename Items>
void PutBefore(Items older, Items& newer, int most) {
  older.MergeFrom(newer);
  older.DeleteSubrange(0, std::max(0, older.size() - most));
  newer = std::move(older);
}

}  // namespace

void AdoptionHistory::Add(wire::WhyResponse parting) {
  AddTo(parting);
  all_ = std::move(parting);
}

void AdoptionHistory::AddTo(wire::ProcessStatus& process) const {
  const wire::ProcessStatus& past = all_.process();
  process.set_steered(process.steered() || past.steered());
  process.set_hops(process.hops() + past.hops());
  process.set_home_calls(process.home_calls() + past.home_calls());
  process.set_came_home(process.came_home() + past.came_home());
  process.set_cpu_away(process.cpu_away() + past.cpu_away());
  if (process.last().empty()) {
    process.set_last(past.last());
  }
  if (process.has_stats()) {
    PutBefore(past.stats().hops(), *process.mutable_stats()->mutable_hops(),
              kMaxPastHops);
  }
}

void AdoptionHistory::AddTo(wire::WhyResponse& why) const {
  AddTo(*why.mutable_process());
  PutBefore(all_.history(), *why.mutable_history(), kMaxPastLines);
}

}  // namespace ssi
