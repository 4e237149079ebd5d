// Decides how many slots a job asks of each node, and its share of home's CPUs.
// Pure; used by the daemon's SlotBroker.
#ifndef SSI_BALANCER_SLOT_PLAN_H_
#define SSI_BALANCER_SLOT_PLAN_H_

#include <cstddef>
#include <vector>

namespace ssi::balancer {

// A job's slots on one node.
struct SlotHolding {
  unsigned size = 0;  // if the node ran nothing else
  unsigned used = 0;
  unsigned granted = 0;
  bool exhausted = false;  // it has lately granted less than was asked
};

// A job waits in the queues of at most this many nodes.
constexpr std::size_t kMaxSlotQueues = 32;

// Returns the slots to ask of each of `nodes`, which come best first, including
// those in use. The job wants `wanted` more, and may keep `spare` idle ones.
std::vector<unsigned> PlanSlots(const std::vector<SlotHolding>& nodes,
                                unsigned wanted, unsigned spare);

// Returns an equal share of `cpus`, or what the other jobs leave if that is
// more; at least 1. `others` has the runnable threads of each.
unsigned ShareOfHome(unsigned cpus, const std::vector<unsigned>& others);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_SLOT_PLAN_H_
