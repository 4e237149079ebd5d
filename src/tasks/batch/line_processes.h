// Finds all processes of one line of a batch, through /proc, so that a timeout
// or a cancellation reaches those that have left its process group.
#ifndef SSI_TASKS_BATCH_LINE_PROCESSES_H_
#define SSI_TASKS_BATCH_LINE_PROCESSES_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace ssi::batch {

// The caller must be a child subreaper, and have started the line as `leader`
// of a process group or session. An orphan that has left both is recognized by
// `marker`, a NAME=VALUE that only this line has in its environment.
// Returns parents first.
std::vector<pid_t> ProcessesOfLine(pid_t leader, std::string_view marker);

// The time between SIGTERM and SIGKILL under --timeout and `ssictl cancel`.
inline constexpr Nanos kTimeoutGrace = std::chrono::seconds(5);
// How often to look whether the processes of a terminated line are gone.
inline constexpr Nanos kSweepInterval = std::chrono::milliseconds(40);

// How the markers of lines that start at home begin.
inline constexpr std::string_view kMarkerPrefix = "SSI_ATTEMPT=";
std::string MarkerFor(std::uint64_t token);
// Returns a new marker for a child of this process that it may retry, outside a
// batch.
std::string MarkerOfAttempt();
bool IsAttemptOf(pid_t pid, pid_t parent);

// A process that may belong to a line. One reading serves all lines.
struct Candidate {
  pid_t pid = 0;
  pid_t group = 0;
  pid_t session = 0;
  std::string marker;
};
std::vector<Candidate> ReadCandidates(const std::vector<pid_t>& pids,
                                      std::string_view prefix = kMarkerPrefix);

// Follows the processes of a line while they are terminated. Those that are
// away are reached through their stand-ins.
class LineProcesses {
 public:
  LineProcesses(pid_t leader, std::string marker)
      : leader_(leader), marker_(std::move(marker)) {}

  // Spares ssi's own helpers, which have to end the guests and then exit.
  void Signal(int signal, const std::vector<Candidate>& candidates);
  // Signal(), and SIGKILL from a Sweep() after `grace`, if that is set.
  void Terminate(int signal, std::optional<Nanos> grace,
                 const std::vector<Candidate>& candidates);
  // Returns whether there are processes left to wait for.
  bool Sweep(const std::vector<Candidate>& candidates);

 private:
  std::vector<pid_t> Refresh(const std::vector<Candidate>& candidates);

  pid_t leader_;
  std::string marker_;
  std::map<pid_t, Nanos> known_;  // with their start times
  std::optional<Nanos> kill_at_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LINE_PROCESSES_H_
