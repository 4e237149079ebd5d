// The commands that `ssictl debug` and `exec` run beside tasks.
// Their output waits in a pipe or pseudo-terminal until ssictl polls for it.
#ifndef SSI_TASKS_RUNS_DEBUG_SESSIONS_H_
#define SSI_TASKS_RUNS_DEBUG_SESSIONS_H_

#include <map>
#include <optional>

#include "base/environment.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi::tasks {

// Owner:   a task host or a runner, which reaps the commands.
// Threads: event loop thread only.
class DebugSessions {
 public:
  explicit DebugSessions(Loop& loop) : loop_(loop) {}
  ~DebugSessions() { Terminate(); }
  DebugSessions(const DebugSessions&) = delete;
  DebugSessions& operator=(const DebugSessions&) = delete;

  // `task` has its processes, and `environment` is for a new command.
  Result<DebugAnswer> Serve(const DebugQuery& query,
                            const std::vector<pid_t>& task,
                            const Environment& environment);
  void OnChildExited(pid_t child, int wait_status);
  // Asks all commands to end, since a debugger keeps its task from being saved.
  void Terminate() const;

 private:
  struct Session {
    explicit Session(Loop& loop) : silence(loop) {}
    void Signal(int signal) const;

    pid_t child = 0;
    std::optional<int> wait_status;
    UniqueFd in;
    UniqueFd out;
    UniqueFd error;  // not with a terminal
    Timer silence;
  };

  static Status Begin(const DebugQuery& query, const std::vector<pid_t>& task,
                      const Environment& environment, Session& session);

  Loop& loop_;
  std::map<std::uint64_t, Session> sessions_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_DEBUG_SESSIONS_H_
