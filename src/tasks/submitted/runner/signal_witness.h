// An idle child beside a job's script. Slurm sends a signal to the batch script
// alone, to its process group, or to all its processes, depending on the signal
// and on the site's process tracking. If this child has got one, so has the
// script, and the runner must not pass it on.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_SIGNAL_WITNESS_H_
#define SSI_TASKS_SUBMITTED_RUNNER_SIGNAL_WITNESS_H_

#include "base/unique_fd.h"
#include "process/procfs/process_handle.h"

namespace ssi::queue {

// Owner:   the run of a script that ssi does not save.
// Threads: event loop thread only.
class SignalWitness {
 public:
  SignalWitness() = default;
  ~SignalWitness();
  SignalWitness(const SignalWitness&) = delete;
  SignalWitness& operator=(const SignalWitness&) = delete;

  Status Start();
  // Whether it has got `signal` since the last such question. It waits a moment
  // for that, since Slurm signals one process after another.
  bool HasHeard(int signal);

 private:
  ProcessHandle child_;
  UniqueFd socket_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_SIGNAL_WITNESS_H_
