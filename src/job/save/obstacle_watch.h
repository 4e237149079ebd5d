// Finds out whether a lasting obstacle keeps a direct task from being saved,
// and notes that among its checkpoints for the next start (ObstacleNote). A
// crash gives no notice, so it also looks while no checkpoint is due.
#ifndef SSI_JOB_SAVE_OBSTACLE_WATCH_H_
#define SSI_JOB_SAVE_OBSTACLE_WATCH_H_

#include <functional>
#include <optional>

#include "job/job.h"
#include "job/save/job_checkpoints.h"

namespace ssi {

// Owner:   TaskSaves, while the command runs.
// Threads: event loop thread only.
class ObstacleWatch {
 public:
  // `checkpoints` must outlive this object.
  ObstacleWatch(const Job& job, JobCheckpoints& checkpoints);

  // Since the task's first instruction, without the time spent waiting.
  [[nodiscard]] Nanos RunTime() const;
  void OnSaved(Nanos run_time);
  void OnFailed(const Error& error);

 private:
  void LookAfter(Nanos delay);
  void Look();
  void Note(const std::string& reason);

  const Job& job_;
  JobCheckpoints& checkpoints_;
  Nanos began_at_;  // as if it had never waited
  Nanos saved_at_;  // the run time at the newest checkpoint
  // These two are run times too.
  std::optional<Nanos> seen_since_;
  std::optional<Nanos> failing_since_;
  bool is_noted_ = false;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_OBSTACLE_WATCH_H_
