// Runs the user's command with execvp(3), without starting a supervisor. Used
// by ssirun and ssi-job for --home, and for an ssirun nested in another job.
#ifndef SSI_BIN_EXECUTE_H_
#define SSI_BIN_EXECUTE_H_

#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "job/startup/exec_error.h"

namespace ssi {

// Replaces this process with `command`. If that fails, prints the reason and
// returns the exit status to use.
inline int ExecuteHere(char* const* command) {
  ::execvp(command[0], command);
  const int error = errno;
  (void)std::fprintf(stderr, "ssirun: %s\n",
                     WhyNotExecuted(command[0], error).c_str());
  return StatusOfExecError(error);
}

}  // namespace ssi

#endif  // SSI_BIN_EXECUTE_H_
