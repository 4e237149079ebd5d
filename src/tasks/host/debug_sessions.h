// The commands that `ssictl debug` and `exec` run beside this host's tasks.
// Their output waits in a pipe or pseudo-terminal until ssictl polls for it.
#ifndef SSI_TASKS_HOST_DEBUG_SESSIONS_H_
#define SSI_TASKS_HOST_DEBUG_SESSIONS_H_

#include <map>
#include <optional>

#include "tasks/host/hosted_task.h"
#include "tasks/inspect.pb.h"

namespace ssi::tasks {

// Owner:   TaskHost, which reaps the commands.
// Threads: event loop thread only.
class DebugSessions {
 public:
  explicit DebugSessions(HostContext& context) : context_(context) {}
  ~DebugSessions() { Terminate(); }
  DebugSessions(const DebugSessions&) = delete;
  DebugSessions& operator=(const DebugSessions&) = delete;

  Result<DebugAnswer> Serve(const DebugQuery& query, const HostedTask& task);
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

  Status Begin(const DebugQuery& query, const HostedTask& task,
               Session& session) const;

  HostContext& context_;
  std::map<std::uint64_t, Session> sessions_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_DEBUG_SESSIONS_H_
