// Process helpers built on /proc: walking a process tree,
// recognizing ssi's own processes, and translating pids between namespaces.
// Used by ssirun, the home supervisor, the relay and the daemon.
#ifndef SSI_PROCESS_PROCFS_PROCESSES_H_
#define SSI_PROCESS_PROCFS_PROCESSES_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace ssi {

// Process name (comm) of a home supervisor.
inline constexpr const char* kSupervisorName = "ssi-home";
// Process name of the front end.
inline constexpr const char* kFrontName = "ssirun";

// Returns `found` and all their descendants, parents first. Skips the subtree
// of each descendant for which `leave` returns true.
std::vector<pid_t> WithDescendants(
    std::vector<pid_t> found, const std::function<bool(pid_t)>& leave = {});
// Returns whether the process name is that of an ssi program or helper.
bool IsOurName(std::string_view name);
bool IsOurs(pid_t pid);
// A command line as one line of bounded length.
std::string OneLine(std::string command);
// Returns OneLine() of the process's command line, or else its name.
std::string CommandOf(pid_t pid);
// Marks this process as started by `ssirun --home`, which leaves no ssi process
// around CMD. The mark is inherited across fork and exec.
void MarkAsKeptHome();
bool IsKeptHome(pid_t pid);

// Identifies a process by pid and start time, which is safe against pid reuse.
class ProcessIdentity {
 public:
  explicit ProcessIdentity(pid_t pid);
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool Lives() const;

 private:
  pid_t pid_;
  std::optional<Nanos> started_;  // nullopt: already gone
};

// Translates between pids in this process's pid namespace and in the node's.
// All pids reported to ssid or in --stats are the node's.
//
// Owner:   Job.
// Threads: event loop thread only.
class NodePids {
 public:
  // `proc` is a borrowed fd for the node's /proc, or -1 if this process is in
  // the node's namespace and no translation is needed.
  explicit NodePids(int proc) : proc_(proc) {}

  // For an exited process, returns the cached result of an earlier call, or 0.
  pid_t ToNode(pid_t pid);
  // -1 for a process that is not in this namespace.
  pid_t FromNode(pid_t node_pid);

 private:
  void LearnChildren();

  int proc_;
  std::map<pid_t, pid_t> known_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PROCESSES_H_
