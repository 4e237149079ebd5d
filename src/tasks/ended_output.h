// Keeps the end of the output of failed tasks in the runtime directory, where
// `ssictl logs` finds it after their batch has gone.
#ifndef SSI_TASKS_ENDED_OUTPUT_H_
#define SSI_TASKS_ENDED_OUTPUT_H_

#include <cstdint>
#include <optional>

#include "tasks/batch/executor.h"
#include "tasks/inspect.pb.h"

namespace ssi::tasks {

// Call for a new block of task numbers. Also removes the oldest other blocks.
void ClearEndedOutput(std::int32_t first_number);
void KeepEndedOutput(std::int32_t number, const batch::TaskResult& result);
std::optional<OutputAnswer> ReadEndedOutput(std::int32_t number);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_ENDED_OUTPUT_H_
