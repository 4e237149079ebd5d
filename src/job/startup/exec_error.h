// The message and shell-style exit status of ssirun when CMD cannot be
// executed. Shared by Launch, both home supervisors and bin/execute.h.
#ifndef SSI_JOB_STARTUP_EXEC_ERROR_H_
#define SSI_JOB_STARTUP_EXEC_ERROR_H_

#include <cerrno>
#include <cstring>
#include <string>

#include "base/exit_status.h"
#include "base/printable.h"

namespace ssi {

inline std::string WhyNotExecuted(const std::string& command, int error) {
  return "cannot execute " + Printable(command) + ": " + std::strerror(error);
}

constexpr int StatusOfExecError(int error) {
  return error == ENOENT ? kNotFound : kCannotExecute;
}

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_EXEC_ERROR_H_
