#include "balancer/slot_plan.h"

#include <algorithm>

namespace ssi::balancer {

std::vector<unsigned> PlanSlots(const std::vector<SlotHolding>& nodes,
                                unsigned wanted, unsigned spare) {
  std::vector<unsigned> plan(nodes.size());
  const auto raise = [&plan](std::size_t i, unsigned limit, unsigned most) {
    const unsigned more = std::min(most, limit - std::min(limit, plan[i]));
    plan[i] += more;
    return more;
  };
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    plan[i] = nodes[i].used;
    wanted -= raise(i, nodes[i].granted, wanted);
    spare -= raise(i, nodes[i].granted, spare);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    wanted -= nodes[i].exhausted ? 0 : raise(i, nodes[i].size, wanted);
  }
  // Any of the others may be the first to have room for the rest.
  std::size_t queues = 0;
  for (std::size_t i = 0; i < nodes.size() && queues < kMaxSlotQueues; ++i) {
    queues += raise(i, nodes[i].size, wanted) > 0 ? 1U : 0U;
  }
  return plan;
}

unsigned ShareOfHome(unsigned cpus, const std::vector<unsigned>& others) {
  unsigned left = cpus;
  for (const unsigned threads : others) {
    left -= std::min(left, threads);
  }
  return std::max({1U, left, cpus / static_cast<unsigned>(others.size() + 1)});
}

}  // namespace ssi::balancer
