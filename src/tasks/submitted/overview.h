// The user's work as a whole: the batches of ssirun and the submitted jobs.
#ifndef SSI_TASKS_SUBMITTED_OVERVIEW_H_
#define SSI_TASKS_SUBMITTED_OVERVIEW_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "tasks/accounting/packed_batch.h"

namespace ssi::queue {

struct TaskFilter {
  std::string id{};
  std::string state{};
  bool only_unfinished = false;
  std::string text{};  // in its id, state, node, name or cause
  std::size_t limit =
      SIZE_MAX;  // prefers running tasks, then failed ones, then new batches
};

// Whether `id` names a submitted job or an element, rather than a process.
bool IsJobId(const std::string& id);

// Fails if `filter.id` is unknown.
Result<std::vector<accounting::PackedBatch>> ListTasks(
    const TaskFilter& filter);

struct WorkStatus {
  std::string text;  // the lines of `ssictl status`
  bool has_submitted_jobs = false;
  bool has_slurm = false;
};
WorkStatus DescribeWork();

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_OVERVIEW_H_
