// Undoes what a job has done to files since a checkpoint of format 4. Used by
// the relay (checkpoint/restart/file_plan.h), which then restores the
// checkpoint's own copies.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_ROLLBACK_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_ROLLBACK_H_

#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/undo/rollback/plan.h"
#include "checkpoint/undo/rollback/read_history.h"

namespace ssi::undo {

// Whether a rollback to an older checkpoint has undone changes that this one
// needs.
bool IsSuperseded(const std::string& store,
                  const checkpoint::Manifest& manifest);

class Rollback {
 public:
  // Changes nothing. Fails, naming the cause, if the log is unusable.
  static Result<Rollback> Prepare(
      const std::string& store, const checkpoint::Manifest& manifest,
      const RealPath& real_path,
      std::function<bool(const std::string&)> is_in_use);

  [[nodiscard]] const Plan& plan() const { return plan_; }
  // Whether Execute() changes `path`, or a directory above it.
  [[nodiscard]] bool Changes(std::string path) const;
  // What the job has to make again, since the outside may know of it.
  [[nodiscard]] const std::vector<Displaced>& displaced() const {
    return displaced_;
  }
  // For the recorder of the restarted job.
  [[nodiscard]] checkpoint::UndoState NextState() const;

  Status Execute(checkpoint::RollbackBackup& backup) const;
  // Call once all files are as at the checkpoint, before the job runs.
  [[nodiscard]] Status Retire() const;

 private:
  Rollback(Segments segments, const checkpoint::Manifest& manifest, Plan plan);

  Segments segments_;
  unsigned first_;
  Plan plan_;
  std::set<std::string> changed_paths_;
  std::set<std::string> open_files_;  // at the checkpoint, besides its streams
  std::vector<Displaced> displaced_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_ROLLBACK_H_
