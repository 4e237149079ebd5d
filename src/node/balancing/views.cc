#include "node/balancing/views.h"

#include <algorithm>
#include <limits>

#include "balancer/load_board.h"
#include "balancer/switches.h"
#include "node/balancing/home_counters.h"
#include "proto/states.h"

namespace ssi {

namespace {

// Thousands of processes may sleep, and their priority is not worth reading.
constexpr double kIdleWork = 0.01;

std::string WhyNot(const wire::NodeStatus& node) {
  if (GetState(node) != NodeState::kUp) {
    return fmt::format("it is {}", node.state());
  }
  return node.has_load() ? balancer::WhyClosed(node.load().switches())
                         : "its load is not known yet";
}

}  // namespace

balancer::NodeView ViewOf(const wire::NodeStatus& node, bool self,
                          const balancer::LinkCostTable& costs) {
  balancer::NodeView view;
  view.name = node.info().name();
  view.age = InNanos(node.age());
  view.runnable = node.load().runnable();
  view.owner = node.load().owner();
  view.guests = std::min<double>(node.load().guests(),
                                 std::max(0.0, view.runnable - view.owner));
  view.cpus = std::max(1, node.info().cpus_size());
  view.speed = node.load().speed() > 0 ? node.load().speed() : 1;
  view.memory_total = node.info().memory_total();
  view.memory_free =
      std::min(node.load().memory_free(), node.info().memory_total());
  view.memory_pressure = node.load().memory_pressure();
  view.closed = self ? "" : WhyNot(node);
  // kLocalStay applies at home, as only this node's own processes are
  // considered. A quiet node reports no load that could justify leaving it.
  std::uint32_t stay =
      balancer::kStay | (self ? balancer::kLocalStay : balancer::kQuiet);
  view.keeps = (node.load().switches() & stay) != 0;
  view.shares = (node.load().switches() & balancer::kShares) != 0;
  view.costs = costs.Of(view.name);
  view.allocation = node.info().batch_job();
  view.is_login = (node.load().switches() & balancer::kLoginNode) != 0;
  view.suspended = !self && node.suspended();
  return view;
}

balancer::NodeView ViewFromHome(const wire::NodeStatus& node,
                                const wire::NodeStatus& home,
                                const balancer::LinkCostTable& costs) {
  balancer::NodeView view = ViewOf(node, &node == &home, costs);
  const bool ends_with_home =
      &node == &home ||
      (!view.allocation.empty() && view.allocation == home.info().batch_job());
  if (node.load().time_left() > 0 && !ends_with_home) {
    view.time_left = InNanos(node.load().time_left());
  }
  return view;
}

balancer::ProcessView ViewOf(const wire::ProcessStatus& process,
                             const ProcessMeter::Rates& rates) {
  balancer::ProcessView view;
  view.pid = process.pid();
  view.where = rates.place;
  view.work = rates.work;
  view.used = InNanos(rates.used);
  view.memory = process.memory();
  view.growth = rates.growth;
  view.nice = rates.work > kIdleWork ? NiceOf(process.pid()) : 0;
  view.whole = process.whole() > 0;
  if (view.whole) {
    return view;
  }
  bool away = view.where != process.home();
  auto asks = away ? rates.call_rates.Seen(view.used)
                   : rates.call_rates.Expected(view.used);
  view.home_calls = asks.calls;
  view.home_bytes = asks.bytes;
  view.returns = asks.returns;
  view.data = rates.data.Find(process.home());
  view.waiting = away ? rates.call_rates.waiting() : 0;
  return view;
}

double OldestAge(const wire::NodesResponse& nodes) {
  constexpr std::ptrdiff_t kLast = balancer::LoadBoard::kCandidates;
  std::vector<double> ages;  // the first is this node's, 0
  for (const auto& node : nodes.nodes()) {
    if (node.has_load()) {
      ages.push_back(node.age());
    }
  }
  if (std::ssize(ages) <= kLast + 1) {
    return std::numeric_limits<double>::infinity();
  }
  std::ranges::nth_element(ages, ages.begin() + kLast);
  return ages[kLast];
}

}  // namespace ssi
