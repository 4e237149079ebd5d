// An idle step of Slurm in the job. Only steps hear that a grace time begins,
// or get the signal of `scancel --signal`, and those of a saved job are ssi's.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_STEP_LISTENER_H_
#define SSI_TASKS_SUBMITTED_RUNNER_STEP_LISTENER_H_

#include <string>
#include <vector>

#include "base/unique_fd.h"
#include "process/procfs/process_handle.h"

namespace ssi::queue {

// Owner: the Runner.
class StepListener {
 public:
  // `path` has Slurm's commands.
  explicit StepListener(std::string path) : path_(std::move(path)) {}
  ~StepListener();
  StepListener(const StepListener&) = delete;
  StepListener& operator=(const StepListener&) = delete;

  // Does nothing while it listens, or if its srun keeps failing.
  void Start();
  // Returns those since the last call. It ends after SIGTERM.
  std::vector<int> TakeSignals();
  // Whether it has ended since the last call.
  bool TakeEnd();

 private:
  std::string path_;
  ProcessHandle srun_;  // while it listens
  UniqueFd input_;      // it ends when this is closed
  UniqueFd output_;     // a line for each signal
  unsigned silent_starts_ = 0;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_STEP_LISTENER_H_
