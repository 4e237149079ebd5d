#ifndef SSI_JOB_WHOLE_CHECKPOINT_OPTIONS_H_
#define SSI_JOB_WHOLE_CHECKPOINT_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// What becomes of files that have changed since the checkpoint that a job goes
// on from.
enum class ChangedFiles : std::uint8_t {
  kRefuse,        // nothing: the job does not go on
  kRollBack,      // they are as they were
  kAsIs,          // the job finds them as they are
  kRollBackSome,  // as they were, or as they are where there is no copy
};

// What becomes of a job when a node is lost where a part of it computed.
enum class OnLoss : std::uint8_t {
  kFail,
  kRestart,  // it goes on from its last checkpoint
};

// What the user has said of a job's checkpoints; what he has not is that of the
// checkpoint from which the job goes on, or usual.
struct CheckpointOptions {
  std::string directory;          // absolute; empty: none are made
  std::optional<Nanos> every;  // zero: only when asked
  std::optional<unsigned> keep;
  std::vector<std::string> save;  // folders besides the working folder
  std::optional<std::uint64_t> save_limit;
  std::optional<OnLoss> on_loss;
  std::optional<unsigned> replicas;  // on so many other nodes
  // The job goes on from the newest of them.
  std::optional<ChangedFiles> restart;
  bool new_input = false;           // standard input continues what it has read
  std::int64_t job_started_at = 0;  // CLOCK_REALTIME, ns; 0: it starts now
};

// All of it. `before`: of the checkpoint from which it goes on.
checkpoint::Settings SettingsOf(
    const CheckpointOptions& options,
    const std::optional<checkpoint::Settings>& before);

// How a job goes on from checkpoint `last` in `directory`, for the end of a
// message; empty where that is 0.
std::string HowToGoOn(const std::string& directory, unsigned last);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_CHECKPOINT_OPTIONS_H_
