// One run of a task that saves itself (--requeue): the notice that makes it do
// so, and whether it has changed any file.
#ifndef SSI_TASKS_RUNS_SELF_SAVING_RUN_H_
#define SSI_TASKS_RUNS_SELF_SAVING_RUN_H_

#include <sys/wait.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "tasks/runs/reap_children.h"
#include "tasks/runs/requeue_option.h"

namespace ssi::tasks {

// Owner:   a HostedTask, or the runner of a submitted job.
// Threads: event loop thread only.
class SelfSavingRun {
 public:
  // It means "run me again", as is usual with HTCondor.
  static constexpr int kRequeueStatus = 85;

  struct Targets {
    std::vector<pid_t> processes;  // parents first
    pid_t shell = 0;               // 0 if it has exited
    bool have_sigterm = false;     // from their node
  };
  struct Notice {
    bool is_caught = false;
    bool has_steps = false;  // of the real srun, which only Slurm can signal
  };

  // Call before the task starts.
  SelfSavingRun(Loop& loop, RequeueOption option)
      : option_(option), timer_(loop) {}

  [[nodiscard]] const RequeueOption& option() const { return option_; }
  static bool AsksToRunAgain(int wait_status) {
    return wait_status == W_EXITCODE(kRequeueStatus, 0);
  }

  // `on_saved` follows once the programs that get the signal have ended.
  Notice GiveNotice(const Targets& targets, std::function<void()> on_saved);
  [[nodiscard]] bool IsSaving() const { return timer_.running(); }
  void StopWaiting() { timer_.Stop(); }
  static std::string WarningIfUncaught();

  // For each process that may have been one of this task's.
  void CountWrites(const ReapedChild& process);
  // `output` is what this run has printed, in bytes. If in doubt, true.
  [[nodiscard]] bool HasChangedFiles(std::uint64_t output) const;

 private:
  void Await(std::vector<pid_t> programs, std::function<void()> on_saved);

  RequeueOption option_;
  Nanos began_at_ = SystemClock().Real();
  std::optional<std::uint64_t> written_ = 0;  // to any kind of file
  Timer timer_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_SELF_SAVING_RUN_H_
