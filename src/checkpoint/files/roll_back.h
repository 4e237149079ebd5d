// The user's files at a restart: compared with what the checkpoint knew, and
// put back.
#ifndef SSI_CHECKPOINT_FILES_ROLL_BACK_H_
#define SSI_CHECKPOINT_FILES_ROLL_BACK_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// What has changed since the checkpoint was taken. Changes nothing.
Result<std::vector<Difference>> CompareFiles(const Store& store,
                                             const Manifest& manifest);

// Whether the file has what was saved of it, and perhaps more after that.
bool BeginsAsSaved(const Manifest& manifest, const std::string& path);

// Undoes each that can be undone. Nothing is lost: what was changed or new lies
// afterwards in the folder that it tells, under its old path; "" where nothing
// was. Can be repeated after an error.
Result<std::string> RollBack(const Store& store, unsigned number,
                             const Manifest& manifest,
                             std::vector<Difference> differences);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_ROLL_BACK_H_
