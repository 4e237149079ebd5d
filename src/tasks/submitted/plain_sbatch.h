// The sbatch that leads to ssibatch. What ssi cannot help or does not
// understand goes to Slurm as it is.
#ifndef SSI_TASKS_SUBMITTED_PLAIN_SBATCH_H_
#define SSI_TASKS_SUBMITTED_PLAIN_SBATCH_H_

#include <optional>
#include <string>

#include "slurm/options.h"

namespace ssi::queue {

// Returns the exit status, unless Slurm's sbatch replaces this process.
Result<int> SubmitAsSbatch(const slurm::Words& arguments);

// Returns only on failure. `input` is what has been read from standard input.
Result<int> ExecuteSbatch(slurm::Words arguments,
                          const std::optional<std::string>& input);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_PLAIN_SBATCH_H_
