// Installs the library that `ssirun --wide` preloads.
#ifndef SSI_JOB_WIDE_LIBRARY_H_
#define SSI_JOB_WIDE_LIBRARY_H_

#include <string>

#include "base/result.h"

namespace ssi::wide {

// Returns its entry for LD_PRELOAD. The path depends on the contents, so that
// running jobs and checkpoints keep their version after an upgrade.
Result<std::string> InstallLibrary();

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_LIBRARY_H_
