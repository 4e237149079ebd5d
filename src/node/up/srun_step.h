// Runs the node script (node_script.h) on several machines as a Slurm job step,
// and reads its status lines from srun's log. Used by slurm_up.cc.
#ifndef SSI_NODE_UP_SRUN_STEP_H_
#define SSI_NODE_UP_SRUN_STEP_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "node/up/node_script.h"

namespace ssi::up {

// The machines of the current Slurm job on which to run a step.
struct StepNodes {
  std::vector<std::string> nodes{};
  std::optional<unsigned> component{};  // for a heterogeneous job
  // The step runs on this machine, whose ssid must use the user's
  // $SSI_RUNTIME_DIR. Other machines use their own.
  bool is_home = false;
};

// Returns an srun command that runs `script` once on each machine. The step
// gets all of the job's CPUs and memory there and overlaps other steps. A task
// that exits or is lost does not kill the others.
std::vector<std::string> SrunCommand(const StepNodes& place,
                                     const std::string& script);
// True if the environment variable `name` is passed to that srun.
bool IsForStep(std::string_view name);

// One srun invocation. The output of the scripts, and later of ssid, goes to a
// log.
//
// Owner:   SlurmStartup. srun outlives this object until the job ends, because
// the
//          nodes would exit with it.
// Threads: one.
class SrunStep {
 public:
  static Result<SrunStep> Start(const StepNodes& place,
                                const std::string& script,
                                const std::string& log_path);

  // Writes to the stdin of every script.
  Status Send(std::string_view bytes);
  void EndInput() { input_.Reset(); }
  // Returns the next status line of any script. Returns nullopt after
  // `deadline` (CLOCK_MONOTONIC), or once srun has exited and the log is
  // drained.
  std::optional<NodeLine> Next(Nanos deadline);
  [[nodiscard]] bool ended() const { return pid_ < 0; }
  // Returns srun's last error, or another reason why Next() gave no line.
  [[nodiscard]] std::string Trouble() const;
  // Terminates srun and its tasks.
  void End();

 private:
  SrunStep(pid_t pid, UniqueFd input, UniqueFd log)
      : pid_(pid), input_(std::move(input)), log_(std::move(log)) {}
  std::optional<std::string> NextLine();

  pid_t pid_;
  UniqueFd input_;
  UniqueFd log_;
  std::string read_;     // log data not yet returned as a line
  std::string trouble_;  // srun's last error message
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SRUN_STEP_H_
