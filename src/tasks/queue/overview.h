// The user's work as a whole: the batches of ssirun and the submitted jobs.
#ifndef SSI_TASKS_QUEUE_OVERVIEW_H_
#define SSI_TASKS_QUEUE_OVERVIEW_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "tasks/accounting/accounting.pb.h"

namespace ssi::queue {

struct TaskFilter {
  std::string id{};
  std::string state{};
  std::string text{};  // in its id, state, node, name or cause
  std::size_t limit =
      SIZE_MAX;  // prefers running tasks, then failed ones, then new batches
};

// Whether `id` names a submitted job or an element, rather than a process.
bool IsJobId(const std::string& id);
// The number under which this node's ssid knows a running job's task.
Result<std::int32_t> TaskNumberOfJob(const std::string& id);

// Fails if `filter.id` is unknown.
Result<accounting::Batches> ListTasks(const TaskFilter& filter);

// The lines of `ssictl status`. Also restarts a queue that has lost its owner.
std::string WorkStatus();

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_OVERVIEW_H_
