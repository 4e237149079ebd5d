#include "tasks/home/requeued_runs.h"

#include <unistd.h>

#include <cstdio>

#include "base/files.h"

namespace ssi::tasks {

std::string RequeuedRuns::CountFile(const DirectTask& task) const {
  return fmt::format("{}/runs-{}", run_.path(), task.task.id);
}

// The file is gone if the batch had ended.
void RequeuedRuns::OnAttempt(DirectTask& task) const {
  if (task.task.attempt > 0) {
    task.runs = task.inherited_runs =
        ParseNumber<unsigned>(ReadFile(CountFile(task)).value_or(""))
            .value_or(task.task.attempt);
  }
}

void RequeuedRuns::OnEnded(const DirectTask& task, TaskEvent& end) {
  if (end.kind() == TaskEvent::EXITED && end.wait_status() == 0) {
    return;
  }
  (void)WriteFileAtomically(CountFile(task), std::to_string(task.runs), 0600);
  if (end.kind() == TaskEvent::CANCELLED) {
    cancelled_ += task.runs > 0 ? 1 : 0;
    return;
  }
  const bool has_output = !end.output().empty();
  for (const std::size_t stream : {0U, 1U}) {
    const std::string spool = run_.Spool(task.task.id, stream);
    if (has_output) {
      ::unlink(spool.c_str());
    } else {
      end.add_output()->set_end(CurrentSizeOf(spool));
      (void)std::rename(spool.c_str(), run_.Output(end.id(), stream).c_str());
    }
  }
}

}  // namespace ssi::tasks
