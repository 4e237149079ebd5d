// What an srun command line means within a task: the number of ranks, and the
// environment, files and command of each. Pure.
#ifndef SSI_TASKS_COMMANDS_STEP_H_
#define SSI_TASKS_COMMANDS_STEP_H_

#include "tasks/commands/own_job.h"
#include "tasks/job/job_script.h"

namespace ssi::tasks {

// srun's working directory before --chdir.
inline constexpr const char* kOriginVariable = "SSI_JOB_ORIGIN";

struct Step {
  static Result<Step> Parse(const OwnJob& job, const Words& arguments);

  // `base` is the environment that the rank would inherit.
  [[nodiscard]] Environment EnvironmentOf(unsigned rank,
                                          Environment base) const;
  // Applies --export, and adds the variables that all ranks have.
  [[nodiscard]] Environment CommonEnvironment() const;
  // Returns the file for standard stream `fd`, or "" for srun's own.
  [[nodiscard]] std::string FileOf(unsigned rank, int fd) const;
  // `programs` is the text of the file for --multi-prog.
  [[nodiscard]] Result<Words> CommandOf(unsigned rank,
                                        const std::string& programs) const;

  OwnJob job;
  slurm::Options options;
  JobScript script;  // of its command
  unsigned id = 0;
  unsigned ranks = 1;
  unsigned cpus_per_rank = 1;
  unsigned job_cpus = 1;
  unsigned time_limit = 0;  // seconds
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_STEP_H_
