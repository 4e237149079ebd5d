// Processes of a job as /proc shows them.
#ifndef SSI_JOB_PROCESSES_H_
#define SSI_JOB_PROCESSES_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace ssi {

// Of each home supervisor, as ps(1) shows it.
inline constexpr const char* kSupervisorName = "ssi-home";
// Of what the user has started.
inline constexpr const char* kFrontName = "ssirun";

// `found` and all below them, parents first; without those that `leave` names,
// and what is below these.
std::vector<pid_t> WithDescendants(
    std::vector<pid_t> found, const std::function<bool(pid_t)>& leave = {});
// By its name: one of our programs, or a process of theirs.
bool IsOurName(std::string_view name);
bool IsOurs(pid_t pid);
// A command line as one line of bounded length.
std::string OneLine(std::string command);
// The same of a process; its name where it has none.
std::string CommandOf(pid_t pid);
// A child of ours that has ended and waits to be reaped.
std::optional<pid_t> EndedChild();

// Of `ssirun --home`, which leaves nothing of ours around CMD: a mark that this
// process keeps over exec, and hands on to its children.
void MarkAsKeptHome();
bool IsKeptHome(pid_t pid);

// A process, and no later one that gets its number.
class OneProcess {
 public:
  explicit OneProcess(pid_t pid);
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool Lives() const;

 private:
  pid_t pid_;
  std::optional<Nanos> started_;  // nothing: it was gone
};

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
