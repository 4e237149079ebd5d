// Adds the cost of one allocation to a job's record. Pure: the caller supplies
// the times, in seconds since the epoch.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_ALLOCATION_METER_H_
#define SSI_TASKS_SUBMITTED_RUNNER_ALLOCATION_METER_H_

#include <string>

#include "tasks/accounting/accounting.pb.h"

namespace ssi::queue {

// From SLURM_JOB_CPUS_PER_NODE, such as "4(x2),2".
unsigned CountCpus(const std::string& per_node);

class AllocationMeter {
 public:
  struct Start {
    unsigned cpus = 0;
    double queued_at = 0;
    double at = 0;
  };
  void Begin(const Start& start, accounting::Task& task);
  // Charges the time since the last call.
  void Charge(double now, bool is_saving, accounting::Task& task);
  // Slurm charges nothing while a requeued job cleans up.
  void Stop() { cpus_ = 0; }

 private:
  unsigned cpus_ = 0;
  double charged_until_ = 0;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_ALLOCATION_METER_H_
