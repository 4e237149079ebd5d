// An element of a job: its name, files and variables. Pure.
#ifndef SSI_TASKS_SUBMITTED_JOB_LINE_H_
#define SSI_TASKS_SUBMITTED_JOB_LINE_H_

#include <string>

#include "tasks/submitted/elements.h"
#include "tasks/submitted/job_spec.h"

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
  // For an element whose Slurm job is not its first.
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

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_LINE_H_
