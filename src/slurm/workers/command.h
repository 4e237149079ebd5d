// Runs a command of the batch system, with a timeout. This blocks, so the
// daemon calls it on a thread.
#ifndef SSI_SLURM_WORKERS_COMMAND_H_
#define SSI_SLURM_WORKERS_COMMAND_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::workers {

struct CommandContext {
  std::vector<std::string> environment;  // its PATH locates the command
  std::string directory;
  Nanos timeout{};
  bool ignores_sigterm = false;
};

struct CommandOutput {
  static constexpr int kNoAnswer = -1;

  int status = kNoAnswer;
  std::string out{};
  std::string err{};  // never empty after a failure

  // Returns the failure in the command's own words.
  [[nodiscard]] std::unexpected<Error> Failure(ErrorCode code) const;
};

// Kills the command's process group at the timeout. Another thread may reap
// all children meanwhile.
CommandOutput RunCommand(const std::vector<std::string>& words,
                         const CommandContext& context);

// Returns the end of a program's output as one line of valid UTF-8.
std::string QuoteOutput(std::string_view text);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_COMMAND_H_
