// Puts the user's files back as a checkpoint knew them.
#ifndef SSI_CHECKPOINT_FILES_ROLL_BACK_H_
#define SSI_CHECKPOINT_FILES_ROLL_BACK_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/compare_files.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Undoes each that can be undone. Nothing is lost: what was changed or new lies
// afterwards in the folder that it tells, under its old path; "" where nothing
// was. Can be repeated after an error.
Result<std::string> RollBack(const Store& store, unsigned number,
                             const Manifest& manifest,
                             std::vector<Difference> differences);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_ROLL_BACK_H_
