// The directory for the state that compute nodes must be able to write: pools,
// run directories and checkpoints. SSI_STATE_DIR names it.
#ifndef SSI_BASE_STATE_DIRS_H_
#define SSI_BASE_STATE_DIRS_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

inline constexpr const char* kStateDirVariable = "SSI_STATE_DIR";
// The subdirectory with the records of ssibatch.
inline constexpr const char* kSubmittedJobs = "/submitted";

// Returns $SSI_STATE_DIR, or "".
std::string ChosenStateDir();

// Returns where new state belongs: `chosen`, or else StateDir(). It creates a
// chosen one, and a link to it by which logins without the variable find it.
// If others can write there, it returns a private subdirectory instead.
Result<std::string> UseStateDir(const std::string& chosen = ChosenStateDir());

// Returns the directory for `ssirun --direct --checkpoint` without DIR.
Result<std::string> DefaultCheckpoints();

// Returns the directories that may hold earlier state, each once. What is in
// them must pass CheckTrusted().
std::vector<std::string> AllStateDirs();

// Returns a line for each part of this user's own state that is ignored because
// others can change it.
std::vector<std::string> IgnoredState();

}  // namespace ssi

#endif  // SSI_BASE_STATE_DIRS_H_
