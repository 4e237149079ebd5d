// Batch mode (`ssirun -S`): runs the lines of a file as parallel jobs, much
// like GNU parallel, by default as many at once as the cluster has CPUs for.
// Called by the main function of ssi-job.
#ifndef SSI_BATCH_BATCH_H_
#define SSI_BATCH_BATCH_H_

#include <cstddef>
#include <string>
#include <vector>

namespace ssi::batch {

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
};

// Runs each line of the file as a job under its own ssirun. Returns the exit
// status: the number of failed jobs up to 100, 101 for more, or 125 if the
// batch itself failed. If a signal aborted the batch, the process dies of that
// signal.
int Run(const Options& options);

}  // namespace ssi::batch

#endif  // SSI_BATCH_BATCH_H_
