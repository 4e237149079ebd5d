#include "balancer/departures.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <unordered_map>

#include "balancer/arrivals.h"

namespace ssi::balancer {

namespace {

// The loads are averages of which 0.6 is new twice a second
// (node/hosting/load_meter.h): of a change, so much later 1/e is missing. Less
// correction sends too much at once, and more sends it back.
constexpr Nanos kAverage = std::chrono::milliseconds(700);
// Loads as old as that are of nodes that were not heard of since.
constexpr Nanos kLongest = std::chrono::seconds(10);

// The part of what happened so long before a load was measured that this load
// does not tell of.
double Missing(Nanos before) {
  return std::exp(-std::chrono::duration<double>(before) /
                  std::chrono::duration<double>(kAverage));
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

// One that has ended there shortly before the node spoke was of that one home.
bool Departures::IsOursAlone(const NodeView& node, Nanos now) const {
  return node.one_home && std::ranges::any_of(sent_, [&](const Sent& sent) {
           const Nanos before = now - node.age - sent.at;
           return sent.from == node.name && sent.to.empty() &&
                  before > Nanos(0) && before < kAverage;
         });
}

void Departures::Count(std::vector<NodeView>& views, Nanos now) {
  std::erase_if(sent_,
                [now](const Sent& sent) { return now - sent.at > kLongest; });
  if (sent_.empty()) {
    return;
  }
  std::unordered_map<std::string_view, NodeView*> named;
  for (auto& view : views) {
    named.emplace(view.name, &view);
  }
  for (const auto& sent : sent_) {
    double more = sent.ended ? 1 : Arrivals::kJustSent;
    auto memory = static_cast<double>(sent.ended ? 0 : sent.memory);
    auto missing = [&](const NodeView& view) {
      return Missing(std::max(Nanos(0), now - view.age - sent.at));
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
