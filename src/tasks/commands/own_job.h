// The job of the task in which a command runs, and the way to the batch
// system's real commands.
#ifndef SSI_TASKS_COMMANDS_OWN_JOB_H_
#define SSI_TASKS_COMMANDS_OWN_JOB_H_

#include <cstdint>
#include <string>

#include "slurm/options.h"
#include "tasks/job/variables.h"

namespace ssi::tasks {

using slurm::Words;

struct OwnJob {
  static OwnJob Read();

  [[nodiscard]] std::string Get(std::string_view name) const {
    return ValueIn(environment, name);
  }
  [[nodiscard]] unsigned Number(std::string_view name) const;  // or 0
  // Without the server's name.
  [[nodiscard]] std::string id() const;
  // Whether `word` is its id, perhaps with a step or a server after a dot.
  [[nodiscard]] bool IsNamedBy(const std::string& word) const;

  Environment environment;  // with what a submitted job's record says
  Environment of_caller{};  // for the real commands
};

inline std::string SearchPathOf(const Environment& environment) {
  return ValueIn(environment, "PATH") + ":/usr/bin";
}

// For the commands that ssi emulates. slurm/options.h describes `table`.
Result<slurm::Options> ParseArguments(std::string_view table, Words arguments);

// These return only on an error.
Result<int> Execute(const Words& command, const Environment& environment);
Result<int> ExecuteRealCommand(const OwnJob& job, const std::string& name,
                               Words arguments);

void PrintTo(int fd, std::string_view text);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_OWN_JOB_H_
