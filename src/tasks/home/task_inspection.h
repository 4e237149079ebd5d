// Serves `ssictl logs` and `ssictl debug` in a batch: passes their queries to a
// task's host, and answers for a task that waits or has ended.
#ifndef SSI_TASKS_HOME_TASK_INSPECTION_H_
#define SSI_TASKS_HOME_TASK_INSPECTION_H_

#include <optional>

#include "proto/control.pb.h"
#include "tasks/batch/ended_output.h"
#include "tasks/home/task_table.h"
#include "tasks/home/worker_set.h"

namespace ssi::tasks {

// Owner: TaskRequests.
class TaskInspection {
 public:
  TaskInspection(const RunDirectory& run, const WorkerSet& workers)
      : run_(run), workers_(workers) {}

  // Returns nullopt if the host answers, for ResponseTo().
  Result<std::optional<wire::Response>> Ask(const DirectTask& task,
                                            const wire::Request& request);
  static wire::Response ResponseTo(const Inspection& inspected);
  void OnEnded(const DirectTask& task, std::int32_t number,
               const batch::TaskResult& result);

 private:
  const RunDirectory& run_;
  const WorkerSet& workers_;
  batch::EndedOutputQuota ended_output_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_TASK_INSPECTION_H_
