// What ssictl and ssibatch do with submitted jobs, from any host: find, show
// and await them, and send requests.
#ifndef SSI_TASKS_QUEUE_CLIENT_H_
#define SSI_TASKS_QUEUE_CLIENT_H_

#include <string>
#include <vector>

#include "tasks/accounting/reader.h"
#include "tasks/queue/elements.h"
#include "tasks/queue/store.h"

namespace ssi::queue {

// A whole job, or one element.
struct FoundJob {
  Store store;
  Job job;
  JobName name;
};

// An element also goes by its own SLURM_JOB_ID.
Result<FoundJob> FindJob(const std::string& text);

// The summaries of all jobs, oldest first.
std::vector<accounting::StoredBatch> ListJobs(const Store& store);
// Its summary, with a task for each of the named elements.
accounting::Batch DescribeJob(const FoundJob& found);

// Starts the queue's process if it has work and seems to have no owner. Returns
// its owner, or "".
Result<std::string> EnsureServed(const Store& store);

// Returns false if the request is stored, but has not been carried out in time.
Result<bool> SendRequest(const Store& store, const std::string& text);

// Whether nothing more will happen to the tasks of DescribeJob().
bool IsSettled(const accounting::Batch& job);
// As of `sbatch --wait`: the highest, and 1 after a signal.
int ExitStatusOf(const accounting::Batch& job);
accounting::Batch AwaitJob(const FoundJob& found);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_CLIENT_H_
