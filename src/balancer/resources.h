// An amount of CPUs, memory and GPUs: what a task needs, or what a node has.
#ifndef SSI_BALANCER_RESOURCES_H_
#define SSI_BALANCER_RESOURCES_H_

#include <algorithm>
#include <cstdint>

namespace ssi::balancer {

struct Resources {
  unsigned cpus = 0;
  std::uint64_t memory = 0;
  unsigned tasks = 0;
  unsigned gpus = 0;

  [[nodiscard]] bool Covers(const Resources& need) const {
    return cpus >= need.cpus && memory >= need.memory && tasks >= need.tasks &&
           gpus >= need.gpus;
  }
  // Stops at zero.
  void Subtract(const Resources& need) {
    cpus -= std::min(cpus, need.cpus);
    memory -= std::min(memory, need.memory);
    tasks -= std::min(tasks, need.tasks);
    gpus -= std::min(gpus, need.gpus);
  }
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_RESOURCES_H_
