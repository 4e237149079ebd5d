// Runs the lines of a batch as child processes, each under its own ssirun, from
// where the balancer migrates them.
#ifndef SSI_TASKS_BATCH_LOCAL_EXECUTOR_H_
#define SSI_TASKS_BATCH_LOCAL_EXECUTOR_H_

#include <memory>

#include "tasks/batch/batch.h"
#include "tasks/batch/executor.h"
#include "tasks/batch/output_collector.h"
#include "tasks/batch/start_job.h"

namespace ssi::batch {

// Forks, so call it while this process is small. SIGCHLD and SIGPIPE must be
// blocked. The lines write to spools of `output`, not to a StoredOutput.
std::unique_ptr<Executor> MakeLocalExecutor(Loop& loop,
                                            Executor::Client& client,
                                            const Options& options,
                                            const Caller& caller,
                                            OutputCollector& output);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LOCAL_EXECUTOR_H_
