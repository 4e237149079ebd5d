#ifndef SSI_UP_SRUN_STEP_H_
#define SSI_UP_SRUN_STEP_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "up/node_script.h"

namespace ssi::up {

// Machines of the job of Slurm in which this runs.
struct StepPlace {
  std::vector<std::string> nodes{};
  std::optional<unsigned> component{};  // theirs, where the job has several
  // The machine where this runs, whose ssid is to be where this user's
  // $SSI_RUNTIME_DIR says; others have their own.
  bool is_home = false;
};

// srun with a script (node_script.h) on each of them: with all CPUs and memory
// that the job has there, beside its other steps, and each for itself: one that
// ends, or is lost, does not end the others.
std::vector<std::string> SrunCommand(const StepPlace& place,
                                     const std::string& script);
// Whether that srun gets this variable of the job's environment.
bool IsForStep(std::string_view name);

// One run of it. What the scripts, and ssid after them, print goes to a log.
//
// Owner:   who starts nodes. srun lives on behind it, until the job ends: the
//          nodes would end with it.
// Threads: one.
class SrunStep {
 public:
  static Result<SrunStep> Start(const StepPlace& place,
                                const std::string& script,
                                const std::string& log_path);

  // To each of the scripts.
  Status Send(std::string_view bytes);
  void EndInput() { input_.Reset(); }
  // The next line of one of them. Nothing after `deadline` (CLOCK_MONOTONIC),
  // or when srun has ended and all was read.
  std::optional<NodeLine> Next(Nanos deadline);
  [[nodiscard]] bool ended() const { return pid_ < 0; }
  // What srun has said last of an error, or why else there is no next line.
  [[nodiscard]] std::string Trouble() const;
  // Ends srun, and with it what it has started.
  void End();

 private:
  SrunStep(pid_t pid, UniqueFd input, UniqueFd log)
      : pid_(pid), input_(std::move(input)), log_(std::move(log)) {}
  std::optional<std::string> NextLine();

  pid_t pid_;
  UniqueFd input_;
  UniqueFd log_;
  std::string read_;     // of the log, and no whole line yet
  std::string trouble_;  // the last line of srun's own
};

}  // namespace ssi::up

#endif  // SSI_UP_SRUN_STEP_H_
