#include "tasks/batch/line_processes.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/ids.h"
#include "base/paths.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi::batch {

namespace {

std::vector<pid_t> RootsOfLine(const std::vector<Candidate>& candidates,
                               pid_t leader, std::string_view marker) {
  std::vector<pid_t> roots;
  for (const Candidate& one : candidates) {
    if ((leader > 0 &&
         (one.pid == leader || one.group == leader || one.session == leader)) ||
        (!marker.empty() && one.marker == marker)) {
      roots.push_back(one.pid);
    }
  }
  return roots;
}

std::vector<pid_t> TreesOf(std::vector<pid_t> pending) {
  std::set<pid_t> seen;
  std::vector<pid_t> found;
  for (std::size_t i = 0; i < pending.size(); ++i) {
    if (seen.insert(pending[i]).second) {
      found.push_back(pending[i]);
      const std::vector<pid_t> children = ChildrenOf(pending[i]);
      pending.insert(pending.end(), children.begin(), children.end());
    }
  }
  return found;
}

std::optional<Nanos> StartOfLiving(pid_t pid) {
  const auto stat = StatFields::ReadThread(HostPid{pid});
  if (!stat ||
      (stat->state() == 'Z' && HasExited(LivingThread(HostPid{pid})))) {
    return std::nullopt;
  }
  return stat->started();
}

bool IsOurProgram(pid_t pid, std::string_view name_prefix) {
  static const std::string prefix = ProgramDirectory() + "/ssi";
  return ReadThreadName(HostPid{pid}).value_or("").starts_with(name_prefix) &&
         ProcLink(HostPid{pid}, "exe").starts_with(prefix);
}

std::string AttemptPrefixOf(pid_t parent) {
  return fmt::format("{}{}-", kMarkerPrefix, parent);
}

}  // namespace

std::string MarkerFor(std::uint64_t token) {
  return fmt::format("{}{:016x}", kMarkerPrefix, token);
}

std::string MarkerOfAttempt() {
  return fmt::format("{}{:016x}", AttemptPrefixOf(::getpid()), RandomId());
}

bool IsAttemptOf(pid_t pid, pid_t parent) {
  return ReadCandidates({pid}).front().marker.starts_with(
      AttemptPrefixOf(parent));
}

std::vector<Candidate> ReadCandidates(const std::vector<pid_t>& pids,
                                      std::string_view prefix) {
  const std::string wanted = '\0' + std::string(prefix);
  std::vector<Candidate> candidates;
  for (const pid_t pid : pids) {
    const std::string environment =
        prefix.empty() ? ""
                       : '\0' + ReadProc(HostPid{pid}, "environ").value_or("");
    const auto at = environment.find(wanted);
    candidates.push_back({pid, ::getpgid(pid), ::getsid(pid),
                          at == std::string::npos ? "" : &environment[at + 1]});
  }
  return candidates;
}

std::vector<pid_t> ProcessesOfLine(pid_t leader, std::string_view marker) {
  return TreesOf(RootsOfLine(ReadCandidates(ChildrenOf(::getpid()), marker),
                             leader, marker));
}

std::vector<pid_t> LineProcesses::Refresh(
    const std::vector<Candidate>& candidates) {
  std::vector<pid_t> roots = RootsOfLine(candidates, leader_, marker_);
  for (const auto& [pid, start] : std::exchange(known_, {})) {
    if (StartOfLiving(pid) == start) {
      roots.push_back(pid);
    }
  }
  std::vector<pid_t> living;
  for (const pid_t pid : TreesOf(std::move(roots))) {
    if (const auto start = StartOfLiving(pid)) {
      known_[pid] = *start;
      living.push_back(pid);
    }
  }
  if (leader_ > 0 && known_.empty() && ::kill(-leader_, 0) != 0) {
    leader_ = 0;  // the number may be reused
  }
  return living;
}

void LineProcesses::Signal(int signal,
                           const std::vector<Candidate>& candidates) {
  std::vector<pid_t> others = Refresh(candidates);
  std::erase_if(others, [&](pid_t pid) {
    // The line's ssirun would pass the signal on a second time.
    const bool forwards = pid == leader_ && signal != SIGKILL;
    // This tells a supervisor that it is too late for a checkpoint.
    const bool must_know = signal == SIGTERM && IsOurProgram(pid, "ssi-home");
    return (leader_ > 0 && ::getpgid(pid) == leader_) ||
           (!must_know && IsOurProgram(pid, forwards ? "ssi" : "ssi-"));
  });
  if (leader_ > 0) {
    ::kill(-leader_, signal);
  }
  for (const pid_t pid : others) {
    ::kill(pid, signal);
  }
}

void LineProcesses::Terminate(int signal, std::optional<Nanos> grace,
                              const std::vector<Candidate>& candidates) {
  Signal(signal, candidates);
  for (const auto& [pid, start] : known_) {
    const auto stat = StatFields::ReadThread(HostPid{pid});
    if (stat && stat->state() == 'T') {
      ::kill(pid, SIGCONT);  // or it could not act on the signal
    }
  }
  if (signal == SIGKILL || grace) {
    kill_at_ = SystemClock().Monotonic() + grace.value_or(Nanos(0));
  }
}

bool LineProcesses::Sweep(const std::vector<Candidate>& candidates) {
  // What survives SIGKILL for so long is another user's, or hangs in the
  // kernel.
  constexpr Nanos kPatience = std::chrono::seconds(10);
  const Nanos now = SystemClock().Monotonic();
  if (!kill_at_ || now < *kill_at_) {
    return !Refresh(candidates).empty();
  }
  Signal(SIGKILL, candidates);
  return !known_.empty() && now < *kill_at_ + kPatience;
}

}  // namespace ssi::batch
