// The nodes on which a task cannot start or resume, and when they are tried
// again. Pure.
#ifndef SSI_TASKS_RUNS_RESUME_TRIES_H_
#define SSI_TASKS_RUNS_RESUME_TRIES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "checkpoint/restart/verdict.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Starting again is not progress, and what has caused it may recur.
inline constexpr unsigned kMaxStartsOver = 2;

TaskEvent::Obstacle ObstacleOf(RestartVerdict verdict);

class ResumeTries {
 public:
  void Exclude(const std::string& node, const std::string& reason) {
    nodes_[node] = reason;
  }
  // For a refusal that this process has seen.
  void OnRefused(TaskEvent::Obstacle obstacle, const std::string& reason);
  // Call at each checkpoint.
  void OnProgress() {
    pauses_ = 0;
    OnRefused(TaskEvent::NODE, "");
  }
  // Call while all nodes are excluded. Admits them again after pauses that
  // double, since the cause may pass, as with a full disk or a lost mount.
  void Wait(Nanos now);

  // Whether further tries are pointless. What only a node lacks gets more time,
  // and all the time that `neighbours_run`: they may hold its port.
  [[nodiscard]] bool AreUsedUp(bool neighbours_run) const;
  [[nodiscard]] std::string WhyNotResumed(const std::string& last_node) const;
  // With the reasons.
  [[nodiscard]] const std::map<std::string, std::string>& nodes() const {
    return nodes_;
  }
  [[nodiscard]] TaskEvent::Obstacle obstacle() const { return obstacle_; }
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  std::map<std::string, std::string> nodes_;
  TaskEvent::Obstacle obstacle_ = TaskEvent::NODE;
  std::string reason_;
  std::optional<Nanos> waits_since_;
  unsigned pauses_ = 0;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_RESUME_TRIES_H_
