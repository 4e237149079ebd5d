#include "ssictl_cancel.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "node/control/control_client.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "proto/task_numbers.h"
#include "ssictl_ask.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/line_processes.h"
#include "tasks/batch/line_server.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/overview.h"

namespace ssi {

namespace {

std::unexpected<Error> NoSuchTask(const std::string& id) {
  return Fail(ErrorCode::kInvalid, "there is no task {} (see ssictl tasks)",
              id);
}

tasks::InspectQuery CancelQuery() {
  tasks::InspectQuery query;
  query.set_cancel(true);
  return query;
}

// The records lag behind, and lack some tasks, so the batch has the last word.
Status CancelTaskOfBatch(const std::string& id) {
  const auto listed = queue::ListTasks({.id = id});
  if (listed && queue::IsSettled(listed->front())) {
    return {};
  }
  if (listed) {
    const accounting::Batch& batch = listed->front().summary();
    const bool runs = GetState(batch) == accounting::BatchState::kActive;
    if (!runs || batch.host() != HostName()) {
      return Fail(ErrorCode::kInvalid, "the ssirun of task {} {} on {}", id,
                  runs ? "runs" : "has stopped", batch.host());
    }
  }
  const auto answer = AskAboutTask(id, CancelQuery());
  if (answer) {
    return {};
  }
  if (answer.error().sys_errno != ESRCH) {
    return std::unexpected(answer.error());
  }
  return listed ? Status() : NoSuchTask(id);
}

// Waits for its end, since nobody else would send SIGKILL.
Status TerminateJob(const wire::JobStatus& job) {
  const pid_t pid = job.pid();
  const pid_t parent = ParentOf(HostPid{pid});
  tasks::LineRequest line;
  line.set_leader(pid);
  *line.mutable_query() = CancelQuery();
  if (const auto asked = batch::AskAboutLine(parent, line);
      asked || asked.error().sys_errno != ESRCH) {
    return asked.transform([](const auto& /*empty*/) {});
  }
  // This passes the signal on, and retries no more.
  if (batch::IsAttemptOf(pid, parent)) {
    ::kill(parent, SIGTERM);
  }
  batch::LineProcesses processes(pid, "");
  processes.Terminate(SIGTERM, batch::kTimeoutGrace,
                      batch::ReadCandidates({pid}));
  // Only its ssirun reaches a job that has migrated as a whole.
  if (!job.where().empty() && ::getpgid(pid) != pid) {
    ::kill(pid, SIGTERM);
  }
  while (processes.Sweep({})) {
    std::this_thread::sleep_for(batch::kSweepInterval);
  }
  return {};
}

Status CancelJobOfSsirun(const std::string& id, const NamedProcess& process) {
  wire::Request request;
  request.mutable_jobs();
  const wire::JobsResponse own = AskDaemon(ControlSocketPaths(), request)
                                     .value_or(wire::Response())
                                     .jobs();
  if (process.node.empty() && std::ranges::contains(own.batches(), process.pid,
                                                    &wire::BatchStatus::pid)) {
    return Fail(ErrorCode::kInvalid,
                "{0} is a batch: cancel its tasks (see ssictl tasks), or stop "
                "it with ssictl kill {0}",
                id);
  }
  const auto job =
      std::ranges::find_if(own.jobs(), [&](const wire::JobStatus& one) {
        return one.pid() == process.pid && !one.is_replica() &&
               (process.node.empty() || one.home() == process.node);
      });
  if (job == own.jobs().end()) {
    return process.node.empty()
               ? NoSuchTask(id)
               : Fail(ErrorCode::kInvalid,
                      "{} is no job whose home is this node", id);
  }
  if (!IsOurs(process.pid)) {
    return Fail(ErrorCode::kInvalid,
                "{} was not started by ssirun: use ssictl kill", id);
  }
  if (process.node.empty() && queue::FindJob(id)) {
    return Fail(ErrorCode::kInvalid,
                "{0} is ambiguous: write job:{0} for the submitted job, or "
                "{0}@{1} for that of ssirun",
                id, job->home());
  }
  return TerminateJob(*job);
}

Status CancelById(const std::string& id) {
  const auto process = ParseProcess(id);
  if (batch::LineId::Parse(id) ||
      (process && process->pid >= proto::kFirstTaskNumber)) {
    return CancelTaskOfBatch(id);
  }
  return process ? CancelJobOfSsirun(id, *process) : NoSuchTask(id);
}

}  // namespace

int CancelWorkOfSsirun(const std::string& id) {
  const Status cancelled = CancelById(id);
  return cancelled ? 0 : Complain(cancelled.error().message);
}

}  // namespace ssi
