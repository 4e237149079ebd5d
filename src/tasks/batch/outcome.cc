#include "tasks/batch/outcome.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/exit_status.h"
#include "base/utf8.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/user_signals.h"

namespace ssi::batch {

bool Succeeded(const TaskResult& result) {
  return result.outcome == TaskResult::Outcome::kExited &&
         result.wait_status == 0;
}

bool WasCancelled(const TaskResult& result) {
  return result.outcome == TaskResult::Outcome::kCancelled ||
         result.outcome == TaskResult::Outcome::kCancelledAlone;
}

std::string OutcomeText(const TaskResult& result) {
  using enum TaskResult::Outcome;
  if (result.outcome == kTimedOut) {
    return "timed out";
  }
  if (result.outcome == kCancelledAlone) {
    return "cancelled";
  }
  if (result.outcome == kError || !result.error.empty()) {
    return result.error;
  }
  return WIFSIGNALED(result.wait_status)
             ? fmt::format("signal {}", WTERMSIG(result.wait_status))
             : fmt::format("exit {}{}", WEXITSTATUS(result.wait_status),
                           result.outcome == kCancelled
                               ? " when asked to terminate"
                               : "");
}

void DescribeResult(const TaskResult& result, accounting::Task& record) {
  constexpr int kBySignal = 128;
  const int status = WaitStatusOfCommand(result);
  record.set_exit_status(WIFSIGNALED(status) ? kBySignal + WTERMSIG(status)
                                             : WEXITSTATUS(status));
  record.set_exited(result.outcome == TaskResult::Outcome::kExited &&
                    result.error.empty() && WIFEXITED(status));
  record.set_run_seconds(InSeconds(result.run_time));
  if (result.outcome == TaskResult::Outcome::kCancelled) {
    PutState(record, record.checkpointed_at() > 0
                         ? accounting::TaskState::kSaved
                         : accounting::TaskState::kStopped);
    record.set_cause("its batch was stopped");
  } else if (result.outcome == TaskResult::Outcome::kCancelledAlone) {
    PutState(record, accounting::TaskState::kCancelled);
    record.clear_cause();
  } else {
    PutState(record, Succeeded(result) ? accounting::TaskState::kDone
                                       : accounting::TaskState::kFailed);
    record.set_cause(Succeeded(result) ? "" : ValidUtf8(OutcomeText(result)));
  }
}

std::string RetryText(unsigned retry, unsigned retries) {
  return fmt::format("retry {} of {} follows", retry, retries);
}

int WaitStatusOfCommand(const TaskResult& result) {
  constexpr int kTimeoutStatus = 124;  // as in timeout(1)
  switch (result.outcome) {
    case TaskResult::Outcome::kError:
      return W_EXITCODE(kOwnFailure, 0);
    case TaskResult::Outcome::kTimedOut:
      return W_EXITCODE(kTimeoutStatus, 0);
    case TaskResult::Outcome::kCancelledAlone:
      return W_EXITCODE(0, SIGTERM);
    default:
      return result.wait_status;
  }
}

int ExitLike(int wait_status) {
  if (!WIFSIGNALED(wait_status)) {
    return WEXITSTATUS(wait_status);
  }
  ::prctl(PR_SET_DUMPABLE, 0);
  TakeDefaultAction(WTERMSIG(wait_status));
  constexpr int kBySignal = 128;
  return kBySignal + WTERMSIG(wait_status);
}

}  // namespace ssi::batch
