// Restores the checkpoint that PlanRestart has chosen, and locks a job's
// checkpoint directory. Used for jobs, for direct tasks, and for the image of a
// whole-job migration.
#ifndef SSI_CHECKPOINT_RESTART_RESTARTED_JOB_H_
#define SSI_CHECKPOINT_RESTART_RESTARTED_JOB_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/restart/job_directory.h"
#include "checkpoint/restart/restart_point.h"
#include "checkpoint/restart/restarted_streams.h"
#include "checkpoint/space/graft.h"
#include "checkpoint/space/time_namespace.h"
#include "checkpoint/store/job_lock.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/streams.h"

namespace ssi {

// Both take the job's lock. LockForNewJob, for a new job, requires a directory
// without checkpoints, or with those of a successfully finished job, which it
// removes. LockForRestart, for a restart, requires a checkpoint.
Result<checkpoint::JobLock> LockForNewJob(const std::string& directory,
                                          const LeaseKeeper::Hooks& hooks);
Result<checkpoint::JobLock> LockForRestart(const std::string& directory,
                                           const LeaseKeeper::Hooks& hooks);

// The checkpoint is validated and prepared outside the job's namespaces, and
// restored inside them.
//
// Owner:   Generations, which holds the job's JobLock, JobHost, or the relay of
//          a task.
// Threads: one.
// Errors:  user-readable, and reported before any user file is changed other
//          than by kRollBack.
class RestartedJob {
 public:
  // For a CPU with more registers; see checkpoint/processes/save_masks.h.
  enum class SaveMaskAction : std::uint8_t { kLeave, kNarrowAll, kNarrowSome };

  RestartedJob(checkpoint::Store store, unsigned number,
               checkpoint::Manifest manifest)
      : store_(std::move(store)),
        number_(number),
        manifest_(std::move(manifest)) {}

  // Before SettleFiles(), which fills it.
  [[nodiscard]] Result<JobDirectory> MakeTemporaryDirectory() const;
  // Restores the temporary files of a job that has migrated as a whole.
  [[nodiscard]] Status SettleFiles() const;
  // From now on manifest() has the real paths (scratch.h).
  void UseScratch(const checkpoint::Graft& scratch);
  [[nodiscard]] const checkpoint::Store& store() const { return store_; }

  [[nodiscard]] std::vector<std::string> Command() const;
  [[nodiscard]] checkpoint::ClockTimes Clocks() const;
  [[nodiscard]] std::int64_t started_at() const {
    return manifest_.job_started_at();
  }
  [[nodiscard]] unsigned number() const { return number_; }
  [[nodiscard]] const checkpoint::Manifest& manifest() const {
    return manifest_;
  }
  [[nodiscard]] const checkpoint::Settings& settings() const {
    return manifest_.settings();
  }
  // Changes this process's working directory to the job's.
  [[nodiscard]] Status EnterWorkingDirectory() const;
  // Queues the job's unread input, unless it resumes reading from a file.
  Status GiveInput(checkpoint::Streams& streams) const;
  void set_undo_state(std::optional<checkpoint::UndoState> state) {
    undo_state_ = std::move(state);
  }
  void set_save_masks(SaveMaskAction action) { save_masks_ = action; }
  // Returns nullopt if the restored job need not be recorded yet.
  [[nodiscard]] std::optional<ResumedUndoLog> UndoLog() const;

  // Call in the home supervisor, whose standard streams are the job's. Returns
  // the job's first process, a child of this one; all processes are stopped.
  // `criu` is the path of the executable.
  Result<pid_t> Restore(const std::string& criu);

 private:
  [[nodiscard]] Status AdaptToCpu(HostPid root) const;
  // Returns the key with which CRIU substitutes the fd `now` for `stream`.
  [[nodiscard]] Result<std::string> KeyFor(const checkpoint::Stream& stream,
                                           int now) const;

  checkpoint::Store store_;
  unsigned number_;
  checkpoint::Manifest manifest_;
  // The manifest with the paths that the job sees, if they are not the real
  // ones.
  std::optional<checkpoint::Manifest> inside_;
  std::optional<checkpoint::UndoState> undo_state_;  // after a restart
  SaveMaskAction save_masks_ = SaveMaskAction::kLeave;
};

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_RESTARTED_JOB_H_
