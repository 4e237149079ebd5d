// What a direct task asks for: CPUs, memory and GPUs.
#ifndef SSI_TASKS_REQUEST_H_
#define SSI_TASKS_REQUEST_H_

#include <algorithm>
#include <cstdint>

#include "balancer/resources.h"

namespace ssi::tasks {

// As given by the user; 0 if not.
struct TaskRequest {
  unsigned ranks = 0;
  unsigned cpus_per_rank = 0;
  std::uint64_t memory = 0;
  unsigned gpus = 0;

  [[nodiscard]] unsigned cpus() const {
    return std::max(ranks, 1U) * std::max(cpus_per_rank, 1U);
  }
  // The ranks that mpirun may start.
  [[nodiscard]] unsigned slots() const { return ranks == 0 ? cpus() : ranks; }
  [[nodiscard]] bool is_pinned() const {
    return ranks != 0 || cpus_per_rank != 0;
  }
  [[nodiscard]] balancer::Resources size() const {
    return {cpus(), memory, 1, gpus};
  }

  // For any message with these three fields.
  void Describe(auto& message) const {
    message.set_cpus(cpus());
    message.set_memory(memory);
    message.set_gpus(gpus);
  }
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_REQUEST_H_
