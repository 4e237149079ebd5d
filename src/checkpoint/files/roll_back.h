// Rolls the user's files back to their state at a checkpoint. Called by the
// relay before a restart (checkpoint/restart/file_plan.h).
#ifndef SSI_CHECKPOINT_FILES_ROLL_BACK_H_
#define SSI_CHECKPOINT_FILES_ROLL_BACK_H_

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/compare_files.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Undoes every difference that can be undone. No data is lost: changed and new
// files are preserved under their old paths in a directory, which is returned
// ("" if there were none). Can be retried after an error.
Result<std::string> RollBack(
    const Store& store, unsigned number, const Manifest& manifest,
    std::vector<Difference> differences,
    const std::optional<RollbackBackup>& aside = std::nullopt);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_ROLL_BACK_H_
