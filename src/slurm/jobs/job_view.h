// What Slurm says of one job. Pure.
#ifndef SSI_SLURM_JOBS_JOB_VIEW_H_
#define SSI_SLURM_JOBS_JOB_VIEW_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/environment.h"

namespace ssi::slurm {

struct JobView {
  enum class State : std::uint8_t {
    kRunning,
    kEnding,  // COMPLETING, which hides how it has ended
    kWaiting,
    kCancelled,
    kEnded,  // in any other way
    kUnknown,
  };
  enum class Preemption : std::uint8_t {
    kNone,
    kAnnounced,  // its grace time runs, or was cut short by scancel
    kCarriedOut,
  };

  // From `scontrol --oneliner show job` under SLURM_TIME_FORMAT=%s.
  static std::optional<JobView> Parse(const std::string& line);
  // What a running job knows without the controller, from release 23.02 on.
  static JobView FromVariables(const Environment& job);

  // Whether Slurm has given up the allocation.
  [[nodiscard]] bool IsEnding() const {
    return state != State::kRunning && state != State::kUnknown;
  }

  State state = State::kRunning;
  std::string reason{};  // empty for "None"
  Preemption preemption = Preemption::kNone;
  bool may_requeue = true;
  unsigned restarts = 0;
  std::optional<Nanos> end{};  // since the epoch
  unsigned time_limit = 0;     // seconds; 0: none
  unsigned time_min = 0;       // likewise
  bool has_start_time = false;
  unsigned array_throttle = 0;
  std::string partition{};
  std::string qos{};
  std::string account{};
  std::string excluded_nodes{};
  std::string required_nodes{};
  std::string comment{};  // its first word
};

}  // namespace ssi::slurm

#endif  // SSI_SLURM_JOBS_JOB_VIEW_H_
