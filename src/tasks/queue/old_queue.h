// Takes over the jobs in a queue of release 0.8.0
// (docs/reference/stored-files.md). Each step can be repeated.
#ifndef SSI_TASKS_QUEUE_OLD_QUEUE_H_
#define SSI_TASKS_QUEUE_OLD_QUEUE_H_

#include <string>
#include <vector>

#include "tasks/queue/feeder.h"

namespace ssi::queue {

// Stops whoever serves such a queue, and gives each of its jobs a record. Is
// cheap if there is none. Returns the requests that were still to be carried
// out, as in "cancel - 2000000007", and reports problems on standard error.
std::vector<std::string> TakeOverOldQueues();

// Collects a job's results and checkpoints from its old workers. Returns false
// while one of those still runs it.
Result<bool> FinishTakeover(LedgerLock& lock);
// Makes those workers end its elements.
void CancelOnOldWorkers(const Job& job);
// For a job that is over and has no checkpoints.
void RemoveOldRunDirectory(const Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_OLD_QUEUE_H_
