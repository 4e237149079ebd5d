// Decides what a run does when its allocation is about to end, or may be. Pure.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_END_PLAN_H_
#define SSI_TASKS_SUBMITTED_RUNNER_END_PLAN_H_

#include <cstdint>
#include <optional>

#include "slurm/jobs/job_view.h"

namespace ssi::queue {

enum class RunKind : std::uint8_t {
  kSavedBySsi,
  kSavesItself,  // --ssi-requeue
  kPlain,        // as under sbatch
};

struct EndFacts {
  RunKind kind = RunKind::kSavedBySsi;
  std::optional<slurm::JobView> job{};  // unset if the controller is silent
  unsigned restarts = 0;                // when this run began
  bool got_sigterm = false;
  // It will not finish in this allocation, and it is time to save; or it has
  // stopped already.
  bool must_move = false;
  bool has_time_left = false;  // of its total
  bool is_overdue = false;     // the allocation ends within moments
  bool is_superseded = false;  // by a run on another node, or another job
  bool script_has_requeued = false;
  bool script_may_requeue = false;  // by a call that ssi does not see
  // No save has worked in this whole allocation, so another would be in vain.
  bool is_hopeless = false;
  // From 24.05 on, Slurm ends a job as PREEMPTED after such a grace time, even
  // if it has been requeued.
  bool grace_is_final = false;
};

struct EndPlan {
  enum class Stop : std::uint8_t {
    kNo,
    kSave,
    kSecureAndSave,  // carry out `next` first, since Slurm may kill the save
    kTerminate,
  };
  enum class Next : std::uint8_t {
    kGoOn,
    kLeave,        // Slurm runs it again, or has ended it
    kStartAfresh,  // likewise, but from the beginning
    kRequeue,      // only if Slurm has not ended it
    kRevive,       // although Slurm has ended it
    kResubmit,
    kTimeOut,
    kPreempted,
    kCancel,
    kFail,  // Slurm has ended it for another reason
  };

  bool operator==(const EndPlan&) const = default;

  Stop stop = Stop::kNo;
  Next next = Next::kGoOn;  // once it has stopped; ask again then
};

EndPlan PlanEnd(const EndFacts& facts);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_END_PLAN_H_
