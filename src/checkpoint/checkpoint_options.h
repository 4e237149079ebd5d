// The checkpoint and restart options of ssirun, and how they merge with
// defaults and with the settings stored in a checkpoint. Filled in from the
// command line; read by the relay and the home supervisor.
#ifndef SSI_CHECKPOINT_CHECKPOINT_OPTIONS_H_
#define SSI_CHECKPOINT_CHECKPOINT_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// How a restart treats files that have changed since the checkpoint.
enum class ChangedFiles : std::uint8_t {
  kRefuse,  // do not restart
  // Restore their saved contents, or else refuse. For restarts that no user
  // watches.
  kRollBackExactly,
  // The same, but go on if some changes were not observed, or if the working
  // directory is gone.
  kRollBack,
  kAsIs,          // leave them as they are
  kRollBackSome,  // restore those that have a saved copy
};

constexpr bool AcceptsChanges(ChangedFiles changed) {
  return changed == ChangedFiles::kAsIs ||
         changed == ChangedFiles::kRollBackSome;
}

// Action when a node that runs part of the job is lost.
enum class OnLoss : std::uint8_t {
  kFail,
  kRestart,  // restart from the last checkpoint
};

// The options given by the user. Unset ones come from the checkpoint being
// restarted, or from the defaults.
struct CheckpointOptions {
  std::string directory;       // absolute; empty: no checkpoints
  std::optional<Nanos> every;  // zero: only when asked
  Nanos longest_interval{};    // without `every`; see IntervalAfter()
  std::optional<unsigned> keep;
  std::vector<std::string> save;  // directories besides the cwd
  std::optional<std::uint64_t> save_limit;
  std::optional<OnLoss> on_loss;
  std::optional<unsigned> replicas;  // copies on other nodes
  bool reconnects = false;
  std::optional<checkpoint::IoUringRule> io_uring;
  // If set, the job restarts from the newest checkpoint.
  std::optional<ChangedFiles> restart;
  bool any_cpu = false;    // restart although this CPU is a risk
  bool new_input = false;  // stdin continues after the part already read
  std::int64_t job_started_at = 0;  // CLOCK_REALTIME, ns; 0: it starts now
};

// Where the undo log of a restored job goes on.
struct ResumedUndoLog {
  checkpoint::UndoState state;
  checkpoint::Manifest manifest;
  std::string directory;  // has the copies that `manifest` lists
};

// Returns the effective settings. `before` is from the checkpoint being
// restarted.
checkpoint::Settings SettingsOf(
    const CheckpointOptions& options,
    const std::optional<checkpoint::Settings>& before);

// Returns the time until the next periodic checkpoint, if the last one has
// taken `duration`.
Nanos IntervalAfter(const checkpoint::Settings& settings, Nanos duration);

// Returns a message suffix that explains how to restart from checkpoint `last`
// in `directory`; empty if `last` is 0.
std::string RestartHint(const std::string& directory, unsigned last);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_CHECKPOINT_OPTIONS_H_
