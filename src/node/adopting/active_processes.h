// Scans /proc for this user's active processes and recognizes interactive ones.
// Adoptions uses it to find candidates for automatic adoption.
#ifndef SSI_NODE_ADOPTING_ACTIVE_PROCESSES_H_
#define SSI_NODE_ADOPTING_ACTIVE_PROCESSES_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "balancer/cpu_credit.h"

namespace ssi {

// Finds the user's processes that use CPU time. An idle process costs a single
// file read.
//
// Owner:   Adoptions.
// Threads: event loop thread only.
class ActiveProcesses {
 public:
  // Returns the processes that have been active since the last call.
  std::vector<balancer::CpuCredit::Sample> Look();
  // Waiting under `ssictl mount` counts as being busy: a migration can end it.
  void OnWaited(pid_t pid, Nanos waited);

 private:
  std::map<pid_t, Nanos> used_;
  std::map<pid_t, Nanos> waited_;
};

// Returns why a process migrates only on explicit request, or nullopt. The user
// of an interactive program would feel the network latency at every keystroke.
// Such programs are recognized by their use of the terminal, not by name, since
// a shell script may be CPU-bound.
std::optional<std::string> WhyNotAutoMigrated(pid_t pid);

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ACTIVE_PROCESSES_H_
