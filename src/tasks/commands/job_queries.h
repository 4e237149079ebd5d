// Answers scontrol(1) and squeue(1) for a task's own job.
#ifndef SSI_TASKS_COMMANDS_JOB_QUERIES_H_
#define SSI_TASKS_COMMANDS_JOB_QUERIES_H_

#include <optional>

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

struct QueryTime {  // in seconds
  std::int64_t real = 0;
  std::int64_t monotonic = 0;
};

struct QueryAnswer {
  std::string text;
  Words rest{};  // arguments for the real command, about other jobs
};

// These return nullopt if the arguments do not name the job.
Result<std::optional<QueryAnswer>> AnswerScontrol(const OwnJob& job,
                                                  const Words& arguments,
                                                  QueryTime now);
Result<std::optional<QueryAnswer>> AnswerSqueue(const OwnJob& job,
                                                const Words& arguments,
                                                QueryTime now);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_JOB_QUERIES_H_
