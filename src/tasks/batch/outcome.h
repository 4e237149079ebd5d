// How the result of an attempt is judged, reported and passed on.
#ifndef SSI_TASKS_BATCH_OUTCOME_H_
#define SSI_TASKS_BATCH_OUTCOME_H_

#include <string>

#include "tasks/batch/executor.h"

namespace ssi::batch {

// A task that was asked to terminate has failed, whatever its exit status.
bool Succeeded(const TaskResult& result);
// Alone or with its batch.
bool WasCancelled(const TaskResult& result);
// "exit 1", "signal 9", "exit 0 when asked to terminate", "timed out".
std::string OutcomeText(const TaskResult& result);
// Sets the state, the cause and the other fields that follow from the result.
void DescribeResult(const TaskResult& result, accounting::Task& record);
// "retry 1 of 3 follows".
std::string RetryText(unsigned retry, unsigned retries);
// Returns the wait status that ssirun passes on for a single command.
int WaitStatusOfCommand(const TaskResult& result);
// Returns the exit status, or dies of the signal without dumping core.
int ExitLike(int wait_status);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_OUTCOME_H_
