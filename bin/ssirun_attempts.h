// Runs a single command under --retries, --timeout or --joblog. Each attempt is
// a plain ssirun in the caller's process group, with the caller's fds.
#ifndef SSI_BIN_SSIRUN_ATTEMPTS_H_
#define SSI_BIN_SSIRUN_ATTEMPTS_H_

#include "tasks/batch/batch.h"

namespace ssi {

// Returns the exit status of the last attempt, or dies of its signal.
Result<int> RunAttempts(const batch::Options& options);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_ATTEMPTS_H_
