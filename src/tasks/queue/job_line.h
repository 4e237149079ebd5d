// Makes a direct task of an element of a job: its line, variables and options.
// Pure.
#ifndef SSI_TASKS_QUEUE_JOB_LINE_H_
#define SSI_TASKS_QUEUE_JOB_LINE_H_

#include <string>

#include "tasks/home/options.h"
#include "tasks/queue/elements.h"
#include "tasks/queue/job_spec.h"

namespace ssi::queue {

struct Element {
  [[nodiscard]] std::uint32_t job_id() const {
    return own_id != 0 ? own_id
                       : job.id() + static_cast<std::uint32_t>(position);
  }
  [[nodiscard]] JobName name() const;
  // The absolute paths of its stdout and, if that differs, its stderr. `host`
  // stands for %N.
  [[nodiscard]] Words Logs(const std::string& host) const;
  // The task opens its logs itself, so they grow without home, and a rollback
  // covers them.
  [[nodiscard]] std::string Line(const std::string& script) const;
  // These are as in StartTask.variables. The second are for an element whose
  // Slurm job is not its first.
  [[nodiscard]] Words OwnVariables() const;
  [[nodiscard]] Words ArrayVariables() const;
  // The absolute path of its stdin.
  [[nodiscard]] std::string Input(const std::string& host) const;
  // Those of its logs that no other job or element has.
  [[nodiscard]] Words OwnLogs() const;

  const Job& job;
  const JobArray& array;
  std::size_t position = 0;
  // If Slurm has chosen them.
  std::uint32_t own_id = 0;
  Words opened_logs{};
};

// Sets what follows from the job alone.
tasks::Options TaskOptionsOf(const Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_JOB_LINE_H_
