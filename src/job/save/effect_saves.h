// Saves a job soon after it has had an effect that no rollback can take back
// (checkpoint/undo/record/outside_effects.h), within a tenth of its run time.
#ifndef SSI_JOB_SAVE_EFFECT_SAVES_H_
#define SSI_JOB_SAVE_EFFECT_SAVES_H_

#include "base/clock.h"
#include "base/loop.h"
#include "checkpoint/undo/log/save_need.h"
#include "job/save/job_checkpoints.h"
#include "job/save/save_budget.h"

namespace ssi {

// Owner:   NamespacedJob, while CMD runs.
// Threads: event loop thread only.
// Errors:  are silent, and the save is tried again. Usually the connection that
//          has caused it is still open.
class EffectSaves {
 public:
  // `checkpoints` must answer its requests before this object is destroyed.
  EffectSaves(Loop& loop, const Clock& clock, JobCheckpoints& checkpoints);

  void OnNeed(undo::SaveNeed need);
  // Call after each new checkpoint.
  void OnSaved();

 private:
  void Schedule();
  void Attempt();

  const Clock& clock_;
  JobCheckpoints& checkpoints_;
  SaveBudget budget_;
  undo::SaveNeed need_ = undo::SaveNeed::kNone;
  Nanos needed_at_{};  // last; CLOCK_REALTIME, like a checkpoint's time
  Nanos pause_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_EFFECT_SAVES_H_
