// Processes of a job as /proc shows them.
#ifndef SSI_JOB_PROCESSES_H_
#define SSI_JOB_PROCESSES_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace ssi {

// Of each home supervisor, as ps(1) shows it.
inline constexpr const char* kSupervisorName = "ssi-home";
// Of what the user has started.
inline constexpr const char* kFrontName = "ssirun";

// Empty where the process is gone.
std::vector<pid_t> ChildrenOf(pid_t pid);
// A command line as one line of bounded length.
std::string OneLine(std::string command);
// The same of a process; its name where it has none.
std::string CommandOf(pid_t pid);
// A child of ours that has ended and waits to be reaped.
std::optional<pid_t> EndedChild();

// The numbers that the node has for processes which this one knows by those of
// its own pid namespace.
//
// All that leaves a job's space, to ssid and to --stats, has the node's.
//
// Owner:   the job.
// Threads: the loop's.
class NodePids {
 public:
  // `proc`: the node's /proc, borrowed; -1: this process is in no namespace of
  // its own, and all numbers are the same.
  explicit NodePids(int proc) : proc_(proc) {}

  // Also of one that has ended, if it was asked for before; else 0.
  pid_t ToNode(pid_t pid);
  // -1 for a process that is not in this namespace.
  pid_t FromNode(pid_t node_pid);

 private:
  int proc_;
  std::map<pid_t, pid_t> known_;
};

}  // namespace ssi

#endif  // SSI_JOB_PROCESSES_H_
