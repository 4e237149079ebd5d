// A job's script during one allocation.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_SCRIPT_RUN_H_
#define SSI_TASKS_SUBMITTED_RUNNER_SCRIPT_RUN_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"
#include "tasks/runs/requeue_option.h"
#include "tasks/submitted/runner/end_plan.h"
#include "tasks/submitted/runner/own_element.h"

namespace ssi::queue {

// Owner:   the Runner, which outlives it.
// Threads: event loop thread only.
class ScriptRun {
 public:
  struct End {
    enum class Kind : std::uint8_t {
      kExited,
      kFailed,  // ssi cannot run or resume it
      kSaved,
      kLost,        // what it has done since its last checkpoint
      kUnfit,       // this node cannot resume it
      kNotStarted,  // for a cause that other nodes may have too
    };

    Kind kind = Kind::kExited;
    int wait_status = 0;
    std::string reason{};
  };
  struct Hooks {
    // `is_repeat`: it begins again, although it has run before.
    std::function<void(bool is_repeat)> on_running;
    std::function<void()> on_checkpoint;
    std::function<void(const std::string& reason)> on_not_saved;
    // At each failure, once they have lasted for a while.
    std::function<void(const std::string& reason)> on_saves_failing;
    std::function<void(const End&)> on_end;  // once
    // Whether the runner has got a SIGTERM that may be the end of its job.
    std::function<bool()> is_signalled;
  };

  virtual ~ScriptRun() = default;

  // `time_limit` is that of the allocation, in seconds. 0 is no limit.
  virtual Status Start(unsigned time_limit, Nanos total) = 0;
  // Call twice a second, and at each SIGCHLD.
  virtual void Tick() = 0;
  // Whether it must begin to save now, in an allocation of this `length`.
  [[nodiscard]] virtual bool IsTimeToSave(Nanos left, Nanos length) const = 0;
  // Whether the next run would begin further on than this one has.
  [[nodiscard]] virtual bool HasAdvanced() const = 0;

  // Whether it may have steps of ssi's srun, which Slurm cannot signal.
  [[nodiscard]] virtual bool HasOwnSteps() const = 0;

  // Saves it, if ssi does that, and lets it run on.
  virtual void Checkpoint() = 0;
  // `is_signalled`: Slurm has ended the allocation with SIGTERM.
  virtual void SaveAndStop(bool is_signalled) = 0;
  virtual void Terminate(bool is_signalled) = 0;
  virtual void Kill() = 0;
  // Gives the script's own process a signal that the runner has got.
  virtual void PassOn(int signal) = 0;
  // As sbatch's --signal does.
  virtual void Warn(const tasks::RequeueOption& warning) = 0;
  // After its end has been recorded.
  virtual void Close() = 0;
};

// Returns why the job has to run unsaved on this node, or "". One that has
// checkpoints needs another node instead.
std::string WhyNotSavedHere(OwnElement& own);
// Under a relay.
std::unique_ptr<ScriptRun> MakeSavedScript(Loop& loop, OwnElement& own,
                                           ScriptRun::Hooks hooks);
// Saves, kills and resumes it, and then undoes its changes: --ssi-rehearse.
std::unique_ptr<ScriptRun> MakeRehearsedScript(Loop& loop, OwnElement& own,
                                               ScriptRun::Hooks hooks);
// As a child, with all that Slurm has set up.
std::unique_ptr<ScriptRun> MakePlainScript(Loop& loop, OwnElement& own,
                                           ScriptRun::Hooks hooks);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_SCRIPT_RUN_H_
