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
    return job.id() + static_cast<std::uint32_t>(position);
  }
  [[nodiscard]] JobName name() const;
  // The absolute paths of its stdout and, if that differs, its stderr. `host`
  // stands for %N.
  [[nodiscard]] Words Logs(const std::string& host) const;
  // The task opens its logs itself, so they grow without home, and a rollback
  // covers them.
  [[nodiscard]] std::string Line(const std::string& script) const;
  // See StartTask.variables.
  [[nodiscard]] Words Variables() const;

  const Job& job;
  const JobArray& array;
  std::size_t position = 0;
};

// Without the pool, the checkpoint directory and `identify`.
tasks::Options TaskOptionsOf(const Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_JOB_LINE_H_
