#include "node/web/past.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "proto/states.h"

namespace ssi::web {

namespace {

std::uint32_t Percent(double part, double whole) {
  constexpr double kMaxPercent = 10000;  // a hundred threads for each CPU
  return whole > 0 ? static_cast<std::uint32_t>(std::clamp(
                         std::round(100 * part / whole), 0.0, kMaxPercent))
                   : 0;
}

}  // namespace

void Past::Add(const wire::NodesResponse& nodes) {
  auto before = std::exchange(nodes_, {});
  for (const auto& node : nodes.nodes()) {
    auto& looks = nodes_[node.info().name()];
    looks = std::move(before[node.info().name()]);
    const auto& load = node.load();
    auto total = static_cast<double>(node.info().memory_total());
    if (GetState(node) == NodeState::kUp) {
      looks.push_back(
          {Percent(load.runnable(), std::max(1, node.info().cpus_size())),
           Percent(total - static_cast<double>(load.memory_free()), total),
           load.guests()});
    } else {
      looks.push_back({0, 0, 0});
    }
    if (looks.size() > kLooks) {
      looks.pop_front();
    }
  }
}

wire::Past Past::Tell() const {
  wire::Past past;
  past.set_every(std::chrono::duration<double>(kEvery).count());
  for (const auto& [name, looks] : nodes_) {
    auto& node = *past.add_nodes();
    node.set_node(name);
    for (const auto& [load, memory, guests] : looks) {
      node.add_load(load);
      node.add_memory(memory);
      node.add_guests(guests);
    }
  }
  return past;
}

}  // namespace ssi::web
