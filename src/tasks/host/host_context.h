// What the tasks of one task host have in common.
#ifndef SSI_TASKS_HOST_HOST_CONTEXT_H_
#define SSI_TASKS_HOST_HOST_CONTEXT_H_

#include <functional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "tasks/host/guard.h"
#include "tasks/host/run_clock.h"
#include "tasks/host/save_forecast.h"
#include "tasks/job/job_builder.h"
#include "tasks/run_directory.h"
#include "tasks/runs/oom_watch.h"
#include "tasks/runs/save_history.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner: TaskHost, which outlives its tasks.
struct HostContext {
  Loop& loop;
  HostLease& lease;
  BatchSetup setup{};
  RunDirectory run{};
  Environment environment{};  // the caller's
  std::optional<JobBuilder> jobs{};
  UniqueFd null{};  // /dev/null
  // Whether tasks run under a relay, and else why they do not.
  Status can_save{};
  std::vector<std::string> real_directories{};  // see TaskRelay::Spec
  bool in_allocation = false;
  Nanos allocation_length{};  // zero if unknown
  SaveRates save_rates{};
  RunClock clock{};
  OomWatch oom{};
  // Whoever signals the host has signalled its tasks too.
  bool got_sigterm = false;
  Nanos short_task_time{};  // see SaveHistory::NextCheckpoint()
  LineLengths lines{};

  // Drops the message while home is not connected.
  std::function<void(const ToHome&)> send{};
  // Logs an event and then sends it.
  std::function<void(const TaskEvent&)> record{};
  std::function<Status()> sync_log{};
  std::function<void(std::uint64_t task)> free_slot{};

  // Enters the working directory, and sets what follows from the setup.
  Status Adopt(const BatchSetup& given);

  // Whether a task's next start adds to the output of this one.
  [[nodiscard]] bool ContinuesOutput() const {
    return can_save || setup.has_requeue();
  }

  // Includes a signal that the event loop has yet to read.
  [[nodiscard]] bool WasSignalled() const {
    sigset_t pending;
    return got_sigterm ||
           (::sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1);
  }

  void Notify(TaskNotice::Kind kind, std::uint64_t task,
              const std::string& text, unsigned number = 0,
              Nanos pause = {}) const {
    ToHome message;
    TaskNotice& notice = *message.mutable_notice();
    notice.set_kind(kind);
    notice.set_task(task);
    notice.set_text(text);
    notice.set_number(number);
    notice.set_pause(pause.count());
    send(message);
  }
  void WarnOfObstacle(std::uint64_t task, const std::string& text) const {
    ToHome message;
    TaskNotice& notice = *message.mutable_notice();
    notice.set_task(task);
    notice.set_text(text);
    notice.set_is_unsavable(true);
    send(message);
  }
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_HOST_CONTEXT_H_
