// The work that needs workers, in whole slots, and its first-fit packing onto
// nodes. The daemon measures it, and the policy packs it.
#ifndef SSI_SLURM_WORKERS_DEMAND_H_
#define SSI_SLURM_WORKERS_DEMAND_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace ssi::workers {

// Slots of one size, for work that runs or waits.
struct Need {
  enum class Kind : std::uint8_t {
    kPinnedTask,  // runs without checkpoints, so a new worker cannot help it
    kTask,
    kProcess,  // makes do with fewer CPUs if the node is smaller
  };
  Kind kind = Kind::kTask;
  std::uint64_t count = 0;
  unsigned cpus = 1;
  std::uint64_t memory = 0;
  std::set<std::string> refused{};  // nodes that are of no use to it
  unsigned gpus = 0;
};
using Needs = std::vector<Need>;

struct Capacity {
  std::string node{};  // empty for a future worker
  unsigned cpus = 0;
  std::uint64_t memory = 0;
  bool takes_tasks = true;
  unsigned gpus = 0;
};

struct Demand {
  Needs needs{};
  std::vector<Capacity> other_nodes{};  // neither a login node nor a worker
  bool guests_exceed_home = false;      // in memory
  std::string excluded{};  // waiting work that is not in `needs`, and why
};

// Returns how many of the need's slots fit.
std::uint64_t SlotsIn(const Capacity& capacity, const Need& need);
// Deducts the slots that fit from both arguments. Returns whether any did.
bool Place(Need& need, Capacity& capacity);
bool PlaceAll(Needs& needs, Capacity capacity);
std::uint64_t TotalCpus(const Needs& needs);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_DEMAND_H_
