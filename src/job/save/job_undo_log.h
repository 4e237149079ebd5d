// Keeps the undo log of a job with checkpoints (src/checkpoint/undo). A job is
// not recorded before its first checkpoint, and until then is traced only to
// shield it from a batch system. Used by NamespacedJob and JobCheckpoints.
#ifndef SSI_JOB_SAVE_JOB_UNDO_LOG_H_
#define SSI_JOB_SAVE_JOB_UNDO_LOG_H_

#include <functional>
#include <memory>
#include <set>

#include "base/loop.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/undo/log/save_need.h"
#include "fs/home/change_recorder.h"

namespace ssi {

class SignalShield;
namespace undo {
class Recorder;
}

// Owner:   NamespacedJob, until the supervisor exits.
// Threads: event loop thread only.
class JobUndoLog final : public ChangeRecorder {
 public:
  struct Hooks {
    // Once for each checkpoint that can no longer be rolled back to.
    std::function<void()> on_gap;
    std::function<void(undo::SaveNeed)> on_save_needed;
  };

  // `about` has the job's directories and settings. Only a submitted job has
  // `logs`.
  JobUndoLog(Loop& loop, std::string store, checkpoint::Manifest about,
             std::vector<std::string> logs, HostPid root, Hooks hooks);
  ~JobUndoLog() override;
  JobUndoLog(const JobUndoLog&) = delete;
  JobUndoLog& operator=(const JobUndoLog&) = delete;

  // The job must be stopped for these. `directory` has the copies that
  // `manifest` lists.
  void ContinueAfterRestore(const checkpoint::UndoState& state,
                            const checkpoint::Manifest& manifest,
                            const std::string& directory);
  // Takes checkpoint zero of a task.
  Status BeginAtZero();
  Status BeginAt(checkpoint::TakenCheckpoint& taken);
  void PrepareToLeave(checkpoint::Manifest& image);

  // See SignalShield. Call it before the job is traced.
  Status InstallShield();
  [[nodiscard]] bool IsShielded() const;
  // Traces the stopped job, without recording yet.
  Status Trace();

  // See Recorder::TakeWrittenPaths().
  std::set<std::string> TakeWrittenPaths();

  // Call after BeginAt(), before the checkpoint is committed.
  Status Commit();
  // Records the result of the last call of a thread that is in its exit stop.
  void OnKilled(HostPid thread);
  // Call once no process of the job is left.
  void Seal();

  // Call when CMD has ended by itself. Fails if it has not repeated work that a
  // rollback took back; see checkpoint/undo/rollback/put_back.h.
  Status PutBackDisplaced();

  // Call if an earlier generation of the job has left a checkpoint.
  void OnEarlierCheckpoint() { has_earlier_checkpoint_ = true; }

  [[nodiscard]] bool MayRollBack() const override {
    return is_recording_ || has_earlier_checkpoint_;
  }
  [[nodiscard]] bool IsRecording() const override { return is_recording_; }
  std::optional<std::int64_t> Write(int fd, std::optional<std::uint64_t> offset,
                                    std::span<const std::byte> data) override;
  [[nodiscard]] bool AllowsDirectWrites(HostPid pid, int fd) const override;
  void BeginDirectWrites(HostPid pid, int fd) override;
  void EndDirectWrites(HostPid pid) override;

 private:
  void MakeRecorder(const checkpoint::UndoState& state);
  Result<unsigned> BeginSegment(const checkpoint::UndoState& state,
                                const checkpoint::Manifest& manifest,
                                const std::string& directory);
  void OnGap(const std::string& reason);

  Loop& loop_;
  std::string store_;
  checkpoint::Manifest about_;
  std::vector<std::string> logs_;
  HostPid root_;
  Hooks hooks_;
  std::shared_ptr<SignalShield> shield_;
  std::unique_ptr<undo::Recorder> recorder_;
  std::string last_warning_;
  bool is_recording_ = false;
  bool has_earlier_checkpoint_ = false;
  bool has_gap_ = false;  // in this segment
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_JOB_UNDO_LOG_H_
