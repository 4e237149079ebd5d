#ifndef SSI_CHECKPOINT_FILES_COMPARE_FILES_H_
#define SSI_CHECKPOINT_FILES_COMPARE_FILES_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Compares the user's files with what a checkpoint knew. Changes nothing.
Result<std::vector<Difference>> CompareFiles(const Store& store,
                                             const Manifest& manifest);

// Whether the file has what was saved of it, and perhaps more after that.
bool BeginsAsSaved(const Manifest& manifest, const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_COMPARE_FILES_H_
