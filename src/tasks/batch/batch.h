// Batch mode (`ssirun -S`): runs the lines of a file as parallel jobs, much
// like GNU parallel, by default as many at once as the cluster has CPUs for.
// Called by the main function of ssi-job.
#ifndef SSI_TASKS_BATCH_BATCH_H_
#define SSI_TASKS_BATCH_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "tasks/batch/executor.h"

namespace ssi::batch {

// Is shown the cluster twice a second while lines run.
using NodeObserver = std::function<void(const wire::NodesResponse&)>;

struct Options {
  std::string file;       // the command lines; "-": stdin
  std::size_t most = 0;   // job limit; 0: the cluster's capacity
  bool fill = false;      // also limit to the cluster's capacity
  std::string failed;     // file for failed lines; empty: `file`.failed
  bool group = true;      // buffer a job's output until it exits
  bool progress = false;  // even if stderr is not a terminal
  // The ssirun options for each line. `on` and `home` repeat two of them.
  std::vector<std::string> job_options;
  std::string on;
  bool home = false;
  bool plain = false;  // --home: the lines are run without ssirun

  bool direct = false;
  bool resume = false;   // skip the lines that the journal records as done
  unsigned retries = 0;  // further attempts after a failure
  std::size_t halt = 0;  // start no more lines after so many failures
  Nanos timeout{};       // for each attempt; 0: none. The executor enforces it.
  std::string joblog;
  std::string resume_command;  // for `ssictl status`
  Nanos time_to_save{};  // that a cancelled line gets on top of the usual time
  // A single command in place of `file`. Run() then needs `executor`.
  std::vector<std::string> command;
  ExecutorFactory executor;  // empty: each line is a child process
  // Without `executor`, this one first settles the direct tasks that an earlier
  // run has left. It takes no other lines.
  ExecutorFactory recovery;
  std::function<NodeObserver(Loop&, Executor::Client&)> observer;  // optional

  [[nodiscard]] std::size_t limit() const {
    return most == 0 ? SIZE_MAX : most;
  }
};

// Runs each line of the file. Returns the exit
// status: the number of failed and cancelled jobs up to 100, 101 for more, or
// 125 if the batch itself failed. If a signal aborted the batch, the process
// dies of that signal. A single command passes on its own status.
int Run(const Options& options);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_BATCH_H_
