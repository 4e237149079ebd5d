// Compares the user's files with the state recorded in a checkpoint. The relay
// calls it before a restart to plan a rollback (checkpoint/restart/file_plan.h)
// and to check the job's output files.
#ifndef SSI_CHECKPOINT_FILES_COMPARE_FILES_H_
#define SSI_CHECKPOINT_FILES_COMPARE_FILES_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Returns all differences. Changes nothing.
Result<std::vector<Difference>> CompareFiles(const Store& store,
                                             const Manifest& manifest);

// Whether the saved contents are a prefix of the file's current contents.
bool BeginsAsSaved(const Manifest& manifest, const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_COMPARE_FILES_H_
