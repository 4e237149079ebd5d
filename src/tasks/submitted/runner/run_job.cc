#include "tasks/submitted/runner/run_job.h"

#include <sys/wait.h>

#include <csignal>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/log.h"
#include "base/wording.h"
#include "tasks/batch/outcome.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/runner/runner.h"

namespace ssi::queue {

namespace {

using accounting::TaskState;

Result<int> ClaimAndRun(int generation, std::vector<std::string> directories) {
  SSI_ASSIGN(JobRecord record, JobRecord::Open(std::move(directories)));
  SSI_ASSIGN(const auto own, OwnElement::Claim(std::move(record), generation));
  // Slurm may have requeued a job that seemed cancelled, or lost the scancel.
  if (own->state().is_delivered() ||
      (GetState(own->task()) == TaskState::kCancelled && !own->IsCancelled())) {
    own->state().set_task(own->task().SerializeAsString());
    PrepareRetry(own->state(), "");
    own->task() = TaskOf(own->state());
  }
  // Slurm runs a finished job again if its node failed just then, and from
  // 24.05 on after a grace time.
  if (HasEnded(own->task())) {
    own->AddMessage(
        "Slurm has started it after its end, so it has only repeated its exit "
        "status");
    own->state().set_is_delivered(true);
    (void)own->Commit();
    const bool is_done = GetState(own->task()) == TaskState::kDone;
    return W_EXITCODE(is_done ? 0 : std::max(own->task().exit_status(), 1), 0);
  }
  SSI_TRY(OwnSlurmJob(*own).InheritCancellation());
  if (own->IsCancelled()) {
    return W_EXITCODE(128 + SIGTERM, 0);
  }
  SSI_TRY(own->HasScriptRequeued() ? own->StartAfresh() : Status());
  if (const Status opened = AdoptLogs(*own); !opened) {
    PutState(own->task(), TaskState::kFailed);
    own->task().set_cause(ValidUtf8(opened.error().message));
    SSI_TRY(own->Commit());
    return std::unexpected(opened.error());
  }
  return Runner(*own).Run();
}

}  // namespace

int RunJob(int generation, std::vector<std::string> directories) {
  SetTypedCommand(TypedCommand::kSsibatch);
  LogToStderr("ssibatch", LogLevel::kWarning);
  (void)BlockSignals({SIGPIPE, SIGXFSZ});
  const auto wait_status = ClaimAndRun(generation, std::move(directories));
  if (!wait_status) {
    TellInLog(wait_status.error().message);
  }
  return batch::ExitLike(wait_status.value_or(W_EXITCODE(kOwnFailure, 0)));
}

}  // namespace ssi::queue
