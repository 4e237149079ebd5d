// CRIU describes a process's executable by the entry of any fd that refers to
// the same file. If that fd has O_PATH, prctl(PR_SET_MM_EXE_FILE) rejects it in
// the restore. Called by PreparedRestore.
#ifndef SSI_CHECKPOINT_CRIU_EXECUTABLE_FILES_H_
#define SSI_CHECKPOINT_CRIU_EXECUTABLE_FILES_H_

#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

// Gives each such executable an entry of its own in files.img.
Status SeparateExecutablesFromFds(const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_EXECUTABLE_FILES_H_
