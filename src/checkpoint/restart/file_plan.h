// Plans and applies a restart's changes to the user's files, according to
// --rollback and --as-is. Called by PlanRestart and RestartedJob before the
// processes are restored.
#ifndef SSI_CHECKPOINT_RESTART_FILE_PLAN_H_
#define SSI_CHECKPOINT_RESTART_FILE_PLAN_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/restart/restarted_streams.h"
#include "checkpoint/restart/undo_plan.h"
#include "checkpoint/space/graft.h"
#include "checkpoint/store/store.h"
#include "checkpoint/undo/log/own_output.h"

namespace ssi {

// All refusals happen during planning, which changes nothing.
struct FilePlan {
  std::shared_ptr<UndoPlan> undo;
  std::set<std::string> undone;  // those of its paths that the manifest names
  // The rest is restored from the checkpoint's copies.
  // Restored without --rollback: the job's temporary files, outputs and shared
  // memory.
  std::vector<checkpoint::Difference> always_restored;
  std::vector<checkpoint::Difference> rolled_back;
  std::vector<std::string> notices;
  // Unset if the checkpoint has no usable undo log.
  std::optional<undo::OwnOutputs> own_outputs;
  // Whether inputs without a copy are allowed to have changed.
  bool accepts_changes = false;

  // Returns the paths whose contents will be restored.
  [[nodiscard]] std::set<std::string> Restored() const;
};

// The notice for a directory that a restart has had to create.
std::string RecreatedNotice(const std::string& path);

// Files that `others` write to are left unchanged.
Planned<FilePlan> PlanFiles(
    const checkpoint::Store& store, const checkpoint::Manifest& manifest,
    ChangedFiles changed, const checkpoint::OtherWriters& others,
    const std::optional<checkpoint::Graft>& scratch = std::nullopt);

Status ApplyFilePlan(const FilePlan& plan, const checkpoint::Store& store,
                     unsigned number, const checkpoint::Manifest& manifest,
                     const checkpoint::OtherWriters& others,
                     const NoticePrinter& say);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_FILE_PLAN_H_
