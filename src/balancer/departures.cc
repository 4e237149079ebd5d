#include "balancer/departures.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <unordered_map>

#include "balancer/arrivals.h"

namespace ssi::balancer {

namespace {

// Time constant of the load averages, which give each new sample a weight of
// 0.6 twice a second (node/hosting/load_meter.h). Too little correction sends
// too many processes at once; too much sends them back.
constexpr Nanos kLoadTimeConstant = std::chrono::milliseconds(700);
// Entries expire after this time. A load that old belongs to a node that has
// not been heard from since.
constexpr Nanos kMaxEntryAge = std::chrono::seconds(10);

// Returns the fraction of a change that is missing from a load measured
// `before` later.
double UnreportedFraction(Nanos before) {
  return std::exp(-std::chrono::duration<double>(before) /
                  std::chrono::duration<double>(kLoadTimeConstant));
}

}  // namespace

void Departures::Add(const Choice& choice, const ProcessView& process,
                     Nanos now) {
  sent_.push_back(
      {choice.pid, choice.from, choice.to, process.work, process.Needs(), now});
}

void Departures::Cancel(std::int32_t pid) {
  auto last = std::find_if(sent_.rbegin(), sent_.rend(),
                           [pid](const Sent& sent) { return sent.pid == pid; });
  if (last != sent_.rend()) {
    sent_.erase(std::next(last).base());
  }
}

void Departures::End(std::int32_t pid, const std::string& node, double work,
                     Nanos now) {
  for (Sent& sent : sent_) {
    if (sent.pid == pid && sent.to == node) {
      sent.ended = true;
    }
  }
  sent_.push_back({pid, node, "", work, 0, now});
}

void Departures::Count(std::vector<NodeView>& views, Nanos now) {
  std::erase_if(
      sent_, [now](const Sent& sent) { return now - sent.at > kMaxEntryAge; });
  if (sent_.empty()) {
    return;
  }
  std::unordered_map<std::string_view, NodeView*> named;
  for (auto& view : views) {
    named.emplace(view.name, &view);
  }
  for (const auto& sent : sent_) {
    double more = sent.ended ? 1 : Arrivals::kInTransitFactor;
    auto memory = static_cast<double>(sent.ended ? 0 : sent.memory);
    auto missing = [&](const NodeView& view) {
      return UnreportedFraction(std::max(Nanos(0), now - view.age - sent.at));
    };
    if (auto to = named.find(sent.to); to != named.end()) {
      NodeView& view = *to->second;
      view.runnable += more * sent.work * missing(view);
      view.memory_free -= std::min(
          view.memory_free, static_cast<std::uint64_t>(memory * missing(view)));
    }
    if (auto from = named.find(sent.from); from != named.end()) {
      NodeView& view = *from->second;
      view.runnable = std::max(0.0, view.runnable - sent.work * missing(view));
    }
  }
}

}  // namespace ssi::balancer
