// Applies --rollback and --as-is to what the undo log says. The part of a
// FilePlan for checkpoints of format 4.
#ifndef SSI_CHECKPOINT_RESTART_UNDO_PLAN_H_
#define SSI_CHECKPOINT_RESTART_UNDO_PLAN_H_

#include <memory>

#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/restart/verdict.h"
#include "checkpoint/undo/rollback/rollback.h"

namespace ssi {

// Truncates a list of files, since more lines would not help the user.
std::vector<std::string> FirstFiles(std::vector<std::string> lines);
// Also formats it to follow a heading.
std::string ListFiles(std::vector<std::string> lines);

// Borrows the manifest and the other writers.
class UndoPlan {
 public:
  struct Request {
    std::string store;
    const checkpoint::Manifest& manifest;
    ChangedFiles changed;
    const checkpoint::OtherWriters& others;
    undo::RealPath real_path;
    std::set<std::string> dispensable{};  // left if they cannot be put back
  };
  // Changes nothing. Fails if the restart is refused.
  static Planned<std::shared_ptr<UndoPlan>> Make(Request request);

  // False for older formats, for replicas, and if --as-is has overridden a
  // refusal.
  [[nodiscard]] bool has_log() const { return rollback_.has_value(); }
  [[nodiscard]] const undo::OwnOutputs& own_outputs() const {
    return rollback_->plan().own_outputs;
  }
  [[nodiscard]] const std::vector<std::string>& notices() const {
    return notices_;
  }
  // One line for each change that will be undone; and those that need
  // --rollback.
  [[nodiscard]] std::vector<std::string> Changes() const;
  [[nodiscard]] std::vector<std::string> ChangesNeedingConsent() const;

  // Whether it leaves nothing of what the job has done since the checkpoint.
  [[nodiscard]] bool UndoesAll() const;
  // Whether it takes back what a server or another program may have seen.
  [[nodiscard]] bool IsKnownOutside() const {
    return Undoes() && !rollback_->displaced().empty();
  }
  [[nodiscard]] bool Restores(const std::string& path) const;
  // Whether the checkpoint's own copy of `path`, or lack of one, must be
  // ignored.
  [[nodiscard]] bool Overrides(const std::string& path) const;

  Status Execute(checkpoint::RollbackBackup& backup);
  // Call once all files are restored. Returns nullopt if the restarted job need
  // not be recorded before its next checkpoint.
  [[nodiscard]] Result<std::optional<checkpoint::UndoState>> Finish() const;

 private:
  explicit UndoPlan(Request request);

  Planned<void> Prepare();
  Planned<void> CheckUnusable(const Error& error);
  Planned<void> CheckSubmissions();
  Planned<void> CheckUnobserved();
  Planned<void> CheckLosses();
  Status CheckProblems(const std::vector<undo::Finding>& problems,
                       std::string_view heading, std::string_view advice);
  void AcceptProblems(const std::vector<undo::Finding>& problems);
  [[nodiscard]] bool Undoes() const {
    return has_log() && request_.changed != ChangedFiles::kAsIs;
  }
  [[nodiscard]] bool IsSavedWhole(const std::string& path) const;

  Request request_;
  bool is_directory_lost_;  // the working directory
  std::optional<undo::Rollback> rollback_;
  std::set<std::string> accepted_;  // left as they are
  std::vector<std::string> notices_;
};

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_UNDO_PLAN_H_
