// Operations on a whole job that runs in its own namespaces: checkpoints
// (namespaced_job_checkpoints.cc) and migration with CRIU
// (namespaced_job_migration.cc). Called by HomeSupervisor and JobRequests.
#ifndef SSI_JOB_SAVE_NAMESPACED_JOB_H_
#define SSI_JOB_SAVE_NAMESPACED_JOB_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "checkpoint/streams/saved_streams.h"
#include "job/job.h"
#include "job/job_members.h"
#include "job/save/effect_saves.h"
#include "job/save/job_checkpoints.h"
#include "job/save/job_quiescer.h"
#include "job/save/job_undo_log.h"
#include "job/save/task_saves.h"
#include "job/save/termination.h"
#include "job/whole/job_departure.h"

namespace ssi {

// Refuses both operations until Begin() has been called.
//
// Owner:   HomeSupervisor.
// Threads: event loop thread only.
class NamespacedJob {
 public:
  NamespacedJob(const Job& job, JobMembers& members)
      : job_(job), members_(members), history_(job.options.history) {}

  // Call before CMD starts or resumes.
  void BeginUndoLog();
  // Null if the job has neither checkpoints nor a shield.
  [[nodiscard]] JobUndoLog* undo_log() { return undo_log_.get(); }
  // `on_resumed` is called whenever the job resumes after being stopped.
  Status Begin(std::function<bool()> release_held,
               std::function<void()> on_resumed);
  // Returns the wait status that counts, which is a failure if the job has
  // skipped work after a rollback.
  int CheckResults(int wait_status);
  void OnEnded(bool well);
  // Refuses all further dumps, from which a restart would end as if
  // nothing had been lost.
  void OnDamaged(std::string reason) { damage_ = std::move(reason); }
  // Returns whether the job is stopped for a dump, or being gathered for one.
  [[nodiscard]] bool IsHeld() const { return quiescer_ && quiescer_->Holds(); }
  void Postpone(std::function<void()> what) {
    quiescer_->Postpone(std::move(what));
  }

  // ---- checkpoints ----
  void OnCheckpointRequest(const wire::Request& request);
  // Returns false if the caller must deliver the signal itself.
  bool SaveBeforeSigterm(Termination::Receiver receiver);
  [[nodiscard]] bool IsTerminating() {
    return termination_ &&
           (termination_->IsSaving() || termination_->MayBeDying());
  }
  void OnStreamsSyncing(std::int32_t number);
  void OnStreamsSettled(std::int32_t number, std::string_view text,
                        const std::vector<UniqueFd>& fds);
  void OnTaskMessage(const FrontMessage& message, std::string_view text);
  [[nodiscard]] unsigned LastCheckpoint() const {
    return checkpoints_ ? checkpoints_->Last() : 0;
  }
  void DescribeCheckpoints(wire::JobStatus& job) const;

  // ---- migration ----
  // Implements --on and --best: migrates the whole job right after CMD starts.
  void PlaceWhole(const std::string& best);
  [[nodiscard]] bool IsWhole(const wire::MoveRequest& move) const;
  void OnWholeMoveRequest(const wire::Request& request);
  // Handles FrontMessage::Kind::kPause. Blocks.
  void PauseUntilReadable(const UniqueFd& pipe);
  // Null if the job cannot be dumped.
  [[nodiscard]] JobDeparture* departure() { return departure_.get(); }
  [[nodiscard]] const wire::JobHistory& history() const { return history_; }
  [[nodiscard]] wire::ProcessStatus StatusOfWhole() const;
  [[nodiscard]] wire::ProcessStats StatsOfWhole() const;

 private:
  // For a stopped job: reports the stream state to save in a checkpoint, once
  // all output has reached the user.
  using OnSettled = std::function<void(Result<checkpoint::StoppedStreams>)>;
  void SettleStreams(OnSettled on_settled);
  [[nodiscard]] checkpoint::Manifest About() const;
  [[nodiscard]] std::int64_t JobStartedAt() const;  // CLOCK_REALTIME, ns
  void ReleaseFromZero();
  Status BeginCheckpoints(const std::string& criu,
                          const checkpoint::Manifest& about);
  void ReplicateCheckpoint();

  void AnswerMove(const wire::Request& request, wire::Response response) const;
  void OpenSessionFor(const wire::Request& request);
  void Depart(const wire::Request& request);
  void RefreshStats();
  void NoteMove(const std::string& text);
  [[nodiscard]] CpuTime UsedByAll() const;
  // Returns the history plus a migration to `node` at the current time.
  [[nodiscard]] wire::JobHistory HistoryWith(const std::string& node,
                                             const std::string& reason) const;

  const Job& job_;
  JobMembers& members_;
  wire::JobHistory history_;
  OnSettled on_settled_;
  std::int32_t settle_number_ = 0;  // id of the last kSettle
  std::optional<std::string> damage_;
  std::unique_ptr<JobUndoLog> undo_log_;
  std::unique_ptr<JobQuiescer> quiescer_;
  std::unique_ptr<TaskSaves> task_;  // only for a direct task
  std::unique_ptr<JobCheckpoints> checkpoints_;
  std::unique_ptr<EffectSaves> effect_saves_;  // unless --every is 0
  std::unique_ptr<Termination> termination_;   // not for a direct task
  std::unique_ptr<JobDeparture> departure_;
  struct Replicas {
    bool under_way = false;
    unsigned number = 0;  // the last checkpoint that was copied
    std::vector<std::string> nodes;
    std::string failure;
  } replicas_;
  Timer stats_timer_{job_.loop};
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_NAMESPACED_JOB_H_
