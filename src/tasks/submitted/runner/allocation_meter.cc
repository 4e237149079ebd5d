#include "tasks/submitted/runner/allocation_meter.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "base/strings.h"

namespace ssi::queue {

unsigned CountCpus(const std::string& per_node) {
  unsigned long sum = 0;
  for (const std::string& group : SplitAt(per_node, ',')) {
    const auto times = group.find('x');
    sum += std::strtoul(group.c_str(), nullptr, 10) *
           (times == std::string::npos
                ? 1
                : std::strtoul(&group[times + 1], nullptr, 10));
  }
  return static_cast<unsigned>(sum);
}

void AllocationMeter::Begin(const Start& start, accounting::Task& task) {
  cpus_ = start.cpus;
  charged_until_ = std::floor(start.at);
  task.set_waiting_seconds(task.waiting_seconds() +
                           std::max(0.0, start.at - start.queued_at));
}

void AllocationMeter::Charge(double now, bool is_saving,
                             accounting::Task& task) {
  now = std::floor(now);  // as Slurm counts
  const double passed = now - std::exchange(charged_until_, now);
  if (cpus_ == 0 || passed <= 0) {
    return;
  }
  task.set_allocated_seconds(task.allocated_seconds() + passed);
  task.set_allocated_cpu_seconds(task.allocated_cpu_seconds() + cpus_ * passed);
  task.set_saving_seconds(task.saving_seconds() + (is_saving ? passed : 0));
}

}  // namespace ssi::queue
