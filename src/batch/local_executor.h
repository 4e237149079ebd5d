// Runs the lines of a batch as child processes, each under its own ssirun, from
// where the balancer migrates them.
#ifndef SSI_BATCH_LOCAL_EXECUTOR_H_
#define SSI_BATCH_LOCAL_EXECUTOR_H_

#include <memory>

#include "batch/batch.h"
#include "batch/executor.h"
#include "batch/output_collector.h"
#include "batch/start_job.h"

namespace ssi::batch {

// Forks, so call it while this process is small. SIGCHLD and SIGPIPE must be
// blocked. The lines write to spools of `output`, not to a StoredOutput.
std::unique_ptr<Executor> MakeLocalExecutor(Loop& loop,
                                            Executor::Client& client,
                                            const Options& options,
                                            const Caller& caller,
                                            OutputCollector& output);

}  // namespace ssi::batch

#endif  // SSI_BATCH_LOCAL_EXECUTOR_H_
