// Starts CMD in two steps: fork(2) early, then execvp(3) once the home
// supervisor is ready, under PTRACE_SEIZE if CMD is to be placed or explained.
// The supervisor's main function forks, and HomeSupervisor releases the child.
#ifndef SSI_JOB_STARTUP_LAUNCH_H_
#define SSI_JOB_STARTUP_LAUNCH_H_

#include <signal.h>
#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/tracee.h"

namespace ssi {

// kCalls traces CMD and all its descendants, with the --explain filter.
enum class Trace : std::uint8_t { kNo, kFromExec, kCalls };

// kOwn: CMD leads a new session and has only the standard streams. If one of
// them is a terminal, it becomes the controlling terminal.
enum class CommandSession : std::uint8_t { kCallers, kOwn };

// CMD as a child of this process. It inherits ssirun's original fds, signal
// mask, dispositions and process group.
//
// Owner: the home supervisor's main function.
class Launch {
 public:
  // Forks; the child waits for Go(). `mask` is that of ssirun's caller.
  static Result<Launch> Fork(const std::vector<std::string>& command,
                             const sigset_t& mask, Trace trace,
                             CommandSession session);
  // Wraps an existing child that is stopped, with its descendants. Go() resumes
  // them.
  static Launch Adopt(pid_t pid) {
    return {pid, State::kStands, Trace::kNo, {}, {}};
  }
  // Wraps a child that is already running.
  static Launch Begun(pid_t pid) {
    return {pid, State::kRuns, Trace::kNo, {}, {}};
  }
  [[nodiscard]] pid_t pid() const { return pid_; }
  // Returns the fds that must stay open until Go() returns.
  [[nodiscard]] std::vector<int> descriptors() const {
    return state_ == State::kWaits ? std::vector{go_.get(), failure_.get()}
                                   : std::vector<int>();
  }
  struct Outcome {
    int exec_error = 0;    // errno of the exec, or 0
    int filter_error = 0;  // errno of installing the filter, or 0
    bool at_exec = false;  // traced, and in its PTRACE_EVENT_EXEC stop
  };
  // Reports job control before the exec: the stop signal, or 0 on continue.
  using OnState = std::function<void(int signal)>;
  // Releases the child and waits for its exec. Seizes it first, except with
  // Trace::kNo. If the exec did not happen, the child is dead but not yet
  // reaped. Fails with kGone if `front`, our parent, has exited. SIGCHLD must
  // be blocked.
  Result<Outcome> Go(pid_t front, const OnState& on_state);

 private:
  enum class State : std::uint8_t { kWaits, kStands, kRuns };
  Result<bool> TraceUntilExec(const Tracee& tracee, pid_t front,
                              const OnState& on_state);
  [[nodiscard]] Status AwaitExec(pid_t front, const OnState& on_state) const;

  Launch(pid_t pid, State state, Trace trace, UniqueFd go, UniqueFd failure)
      : pid_(pid),
        state_(state),
        trace_(trace),
        go_(std::move(go)),
        failure_(std::move(failure)) {}

  pid_t pid_;
  State state_;  // before Go
  Trace trace_;
  UniqueFd go_;
  UniqueFd failure_;
};

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_LAUNCH_H_
