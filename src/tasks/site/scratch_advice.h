// Finds the user's directory on the site's scratch file system, to suggest it
// for SSI_STATE_DIR.
#ifndef SSI_TASKS_SITE_SCRATCH_ADVICE_H_
#define SSI_TASKS_SITE_SCRATCH_ADVICE_H_

#include <string>

namespace ssi::site {

// Returns a shell word, such as $SCRATCH, or "".
std::string FindUserScratch();

// "export SSI_STATE_DIR=$SCRATCH/ssi"
std::string StateDirCommand();

}  // namespace ssi::site

#endif  // SSI_TASKS_SITE_SCRATCH_ADVICE_H_
