// Detects files that have only been renamed since a checkpoint, so that they
// can be rolled back without a saved copy. Called by CompareFiles and RollBack.
#ifndef SSI_CHECKPOINT_FILES_RENAMED_FILES_H_
#define SSI_CHECKPOINT_FILES_RENAMED_FILES_H_

#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"

namespace ssi::checkpoint {

// Sets Difference::renamed_to, and treats those new paths as vacant. Pure.
void FindRenames(const Manifest& manifest, const std::vector<FoundFile>& now,
                 std::vector<Difference>& differences);

// Vacates the new paths, since files may have taken each other's names. Each
// file gets a temporary name in the nearest directory that stays, where another
// attempt would find it, and `renamed_to` is updated.
Status ParkRenamed(std::vector<Difference>& differences);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_RENAMED_FILES_H_
