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

// kCalls: it and all its descendants, with the explain filter.
enum class Trace : std::uint8_t { kNo, kFromExec, kCalls };

// kOwn: CMD leads one, on the terminal among its standard streams, if there is
// one, and has no other descriptors.
enum class CommandSession : std::uint8_t { kCallers, kOwn };

// CMD as a child of this process, with everything as ssirun found it:
// descriptors, signal mask and dispositions, process group.
//
// Owner: the home supervisor's main.
class Launch {
 public:
  // Forks; the child waits for Go. `mask`: of ssirun's caller.
  static Result<Launch> Fork(const std::vector<std::string>& command,
                             const sigset_t& mask, Trace trace,
                             CommandSession session);
  // CMD is there already, as a child of this process that is stopped with all
  // below it: it is let go on.
  static Launch Adopt(pid_t pid) {
    return {pid, State::kStands, Trace::kNo, {}, {}};
  }
  // CMD runs already, as a child of this process.
  static Launch Begun(pid_t pid) {
    return {pid, State::kRuns, Trace::kNo, {}, {}};
  }
  [[nodiscard]] pid_t pid() const { return pid_; }
  // The descriptors that it needs until Go has returned.
  [[nodiscard]] std::vector<int> descriptors() const {
    return state_ == State::kWaits ? std::vector{go_.get(), failure_.get()}
                                   : std::vector<int>();
  }
  struct Outcome {
    int exec_error = 0;    // why it could not be executed, or 0
    int filter_error = 0;  // why it could not get its filter, or 0
    bool at_exec = false;  // traced, and in its PTRACE_EVENT_EXEC stop
  };
  // Hears of stops before the exec: the signal, or 0 when it goes on.
  using OnState = std::function<void(int signal)>;
  // Lets it execute, and waits until it has. Unless kNo it is seized before.
  // Where it was not executed it has ended, or was killed; it is still
  // to be reaped. kGone when `front`, the parent, is gone. Needs SIGCHLD
  // blocked.
  Result<Outcome> Go(pid_t front, const OnState& on_state);

 private:
  enum class State : std::uint8_t { kWaits, kStands, kRuns };
  Result<bool> LeadToExec(const Tracee& tracee, pid_t front,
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
