// The value of `ssirun --requeue`, which is written like that of sbatch's
// --signal. Pure.
#ifndef SSI_TASKS_RUNS_REQUEUE_OPTION_H_
#define SSI_TASKS_RUNS_REQUEUE_OPTION_H_

#include <csignal>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::tasks {

struct RequeueOption {
  int signal = SIGTERM;
  Nanos notice = std::chrono::seconds(120);
  bool to_shell = false;
};

// Parses [B:]SIGNAL[@SECONDS].
Result<RequeueOption> ParseRequeueOption(std::string text);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_REQUEUE_OPTION_H_
