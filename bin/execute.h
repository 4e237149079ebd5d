#ifndef SSI_BIN_EXECUTE_H_
#define SSI_BIN_EXECUTE_H_

#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "job/startup/exec_error.h"

namespace ssi {

// --home: this process becomes the command, with nothing of ours around it. The
// exit status where it cannot be executed, which is said.
inline int ExecuteHere(char* const* command) {
  ::execvp(command[0], command);
  const int error = errno;
  (void)std::fprintf(stderr, "ssirun: %s\n",
                     WhyNotExecuted(command[0], error).c_str());
  return StatusOfExecError(error);
}

}  // namespace ssi

#endif  // SSI_BIN_EXECUTE_H_
