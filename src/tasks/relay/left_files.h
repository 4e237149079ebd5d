// Moves the files that a submitted job has left in its private directories to
// the same paths on the node, where they would be under sbatch. Called by
// TaskRelay once the job is over.
#ifndef SSI_TASKS_RELAY_LEFT_FILES_H_
#define SSI_TASKS_RELAY_LEFT_FILES_H_

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "tasks/relay/private_directories.h"

namespace ssi {

// `origins` is TaskRelay::Spec::scratch_origins. Replaces nothing: where a name
// is taken, one of the two files gets another. Returns notices about those.
// After an error the files are in a directory that the message names.
Result<std::vector<std::string>> MoveFilesToNode(
    const PrivateStorage& storage,
    const std::map<std::string, std::string>& origins);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_LEFT_FILES_H_
