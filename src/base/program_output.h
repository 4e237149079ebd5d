// Runs a short-lived program and captures its standard output, like popen(3)
// without a shell. Used to query external tools such as getent, ssh and criu.
#ifndef SSI_BASE_PROGRAM_OUTPUT_H_
#define SSI_BASE_PROGRAM_OUTPUT_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// The result of running a program. Its standard error is discarded.
struct ProgramOutput {
  std::string text;
  int exit_status = 0;  // 128 + N if killed by signal N
};
// Runs a program and waits for it to exit. `words` is its argv; the first
// element is a path, or a name that is searched for in PATH.
Result<ProgramOutput> CaptureProgramOutput(
    const std::vector<std::string>& words);

}  // namespace ssi

#endif  // SSI_BASE_PROGRAM_OUTPUT_H_
