#include "tasks/runs/resume_tries.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wording.h"

namespace ssi::tasks {

TaskEvent::Obstacle ObstacleOf(RestartVerdict verdict) {
  switch (verdict) {
    case RestartVerdict::kNeedsUser:
      return TaskEvent::SURROUNDINGS;
    case RestartVerdict::kDamaged:
      return TaskEvent::DAMAGE;
    default:
      return TaskEvent::NODE;
  }
}

void ResumeTries::OnRefused(TaskEvent::Obstacle obstacle,
                            const std::string& reason) {
  obstacle_ = obstacle;
  reason_ = reason;
}

void ResumeTries::Wait(Nanos now) {
  constexpr Nanos kFirstPause = std::chrono::seconds(5);
  constexpr unsigned kMaxDoublings = 8;  // 21 minutes
  if (!waits_since_) {
    waits_since_ = now;
  } else if (now - *waits_since_ >=
             kFirstPause * (1 << std::min(pauses_, kMaxDoublings))) {
    nodes_.clear();
    waits_since_.reset();
    ++pauses_;
  }
}

bool ResumeTries::AreUsedUp(bool neighbours_run) const {
  constexpr unsigned kPausesForSurroundings = 3;  // 35 s
  constexpr unsigned kPausesForNode = 8;          // 21 minutes
  if (obstacle_ == TaskEvent::NODE) {
    return pauses_ >= kPausesForNode && !neighbours_run;
  }
  return obstacle_ == TaskEvent::DAMAGE || pauses_ >= kPausesForSurroundings;
}

std::string ResumeTries::WhyNotResumed(const std::string& last_node) const {
  const std::string as_is = fmt::format("To try the files as they are, {}. ",
                                        AdviceFor(Remedy::kResumeAsIs));
  const std::string resume =
      fmt::format("When {}, {}. ",
                  obstacle_ == TaskEvent::NODE
                      ? "there is a node like the one that saved it"
                      : "you have put that right",
                  AdviceFor(Remedy::kResume));
  return fmt::format(
      "it cannot resume ({}: {}). Its checkpoints are kept. {}{}To begin "
      "again, {}",
      last_node, reason_, obstacle_ == TaskEvent::DAMAGE ? "" : resume,
      obstacle_ == TaskEvent::NODE ? "" : as_is, AdviceFor(Remedy::kStartOver));
}

}  // namespace ssi::tasks
