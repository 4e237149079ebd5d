// One batch job of a pool, as Pool tracks it. Times are seconds since the
// epoch.
#ifndef SSI_SLURM_WORKERS_JOB_H_
#define SSI_SLURM_WORKERS_JOB_H_

#include <cstdint>
#include <string>

#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

// A worker as the cluster's membership shows it.
struct WorkerNode {
  enum class State : std::uint8_t { kDown, kUp, kSuspended, kLeaving };
  State state = State::kDown;
  std::string name{};
  unsigned cpus = 0;
  std::uint64_t memory = 0;
  unsigned guests = 0;  // including direct tasks
  unsigned busy_cpus = 0;
  double leaves_at = 0;  // 0 if it knows no limit
  bool is_open = true;   // it takes more work
  unsigned gpus = 0;
};

struct Job {
  enum class State : std::uint8_t {
    kSubmitting,
    kUnanswered,  // the job may or may not exist
    kQueued,
    kStarting,   // it runs, but has not joined
    kRejoining,  // it had joined before a restart of home, or a suspension
    kRunning,
    kSuspended,
    kDraining,  // the pool has asked its work to leave
    kLeaving,
    kDeparted,  // its node is down, but the job may not be over
    kCancelled,
  };

  JobRecord record{};
  State state = State::kSubmitting;
  double since = 0;  // in this state
  std::string reason{};
  bool resists_cancel = false;  // the last attempt has failed
  WorkerNode node{};
  double started_at = 0;    // when a query first showed it running
  double ends_at = 0;       // 0 if not known
  double confirmed_at = 0;  // when the batch system last named it
  double worked_at = 0;     // when it last had a guest
  double needed_at = 0;     // while queued: when it was last not surplus
  double drained_at = 0;    // the last attempts
  double cancelled_at = 0;

  [[nodiscard]] bool IsAwaited() const { return state <= State::kStarting; }
  [[nodiscard]] bool IsMember() const {
    return state == State::kRunning || state == State::kDraining ||
           state == State::kLeaving;
  }
  [[nodiscard]] bool IsAboutToEnd() const { return state >= State::kDeparted; }
};

// A worker that cannot reach home exits by itself a little earlier.
inline constexpr double kJoinLimit = 360;

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_JOB_H_
