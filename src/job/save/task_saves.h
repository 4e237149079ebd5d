// What the checkpoints of a direct task add to those of a job: requests from
// its TaskRelay, stream offsets, the rules for locks, and the kill after a save
// and stop. Called by NamespacedJob and JobCheckpoints.
#ifndef SSI_JOB_SAVE_TASK_SAVES_H_
#define SSI_JOB_SAVE_TASK_SAVES_H_

#include <array>
#include <string_view>
#include <vector>

#include "job/job.h"
#include "job/save/job_checkpoints.h"
#include "job/save/obstacle_watch.h"

namespace ssi {

// Owner:   NamespacedJob, in the init of the task's namespaces.
// Threads: event loop thread only, except for LockPrograms().
class TaskSaves {
 public:
  static constexpr std::chrono::milliseconds kRetryPause{50};

  TaskSaves(const Job& job, JobUndoLog& undo_log)
      : job_(job), undo_log_(undo_log), state_(job.options.task->state) {}

  void Adapt(JobCheckpoints::Plan& plan);
  void Begin(JobCheckpoints& checkpoints);
  // Call before those checkpoints are destroyed.
  void OnCommandExited() { obstacles_.reset(); }
  void OnRequest(JobCheckpoints& checkpoints, const FrontMessage& request);

  // ---- the steps of an attempt, in order ----

  // Returns false if a large task should wait for its turn (save_turn.h).
  bool MayBegin(const checkpoint::Manifest& about);
  // The tasks of a node save their programs one by one, or each would copy the
  // same ones. Returns a lock on a local directory.
  static UniqueFd LockPrograms(const checkpoint::Manifest& about);
  // Waits for the running task to release its locks.
  void AwaitUnlocked(Nanos patience);
  Result<checkpoint::StoppedStreams> OnOffsets(std::string_view bytes);
  Status OnFrozen(checkpoint::Manifest& manifest);
  Status OnDumped(checkpoint::TakenCheckpoint& taken) const;
  // How many large tasks may have snapshots at the same time as this one.
  [[nodiscard]] unsigned snapshots() const { return snapshots_; }
  // Whether the user or an eviction has asked for this checkpoint.
  [[nodiscard]] bool is_urgent() const { return is_urgent_; }
  void EndTurn() { turn_.Reset(); }
  // Many obstacles pass at once, and a leaving node gets no second chance.
  bool ShouldRetry(const Status& outcome);
  void OnOutcome(const Status& outcome);
  void OnPeriodicFailure(const Error& error) const;

 private:
  [[noreturn]] void Stop(const checkpoint::Store& store, unsigned number);
  void NoteLocalFiles(checkpoint::Manifest& manifest);

  const Job& job_;
  JobUndoLog& undo_log_;
  checkpoint::TaskState state_;
  std::unique_ptr<ObstacleWatch> obstacles_;
  Nanos frozen_at_{};  // as a run time
  std::array<std::uint64_t, 3> offsets_{};
  std::vector<HostPid> frozen_;
  bool was_unlocked_ = false;  // just before this attempt
  int failures_ = 0;           // of this checkpoint
  bool is_urgent_ = false;     // a request may not wait
  std::optional<Nanos> waits_since_;
  UniqueFd turn_;
  unsigned snapshots_ = 1;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_TASK_SAVES_H_
