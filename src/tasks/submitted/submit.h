// The command ssibatch.
#ifndef SSI_TASKS_SUBMITTED_SUBMIT_H_
#define SSI_TASKS_SUBMITTED_SUBMIT_H_

#include <cstdint>
#include <string>

#include "slurm/sbatch_options.h"

namespace ssi::queue {

struct Script {
  std::string name;
  std::string text;
};
// From a file, from --wrap or from standard input.
Result<Script> LoadScript(const slurm::Options& command_line);

// Whoever calls `sbatch` expects Slurm's ids, and no remarks.
enum class Caller : std::uint8_t { kSsibatch, kSbatch };

// Returns the exit status. After a failure nothing has been submitted.
Result<int> Submit(const slurm::Options& command_line, const Script& script,
                   Caller caller);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_SUBMIT_H_
