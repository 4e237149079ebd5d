#include "tasks/home/resume_tries.h"

#include <algorithm>

namespace ssi::tasks {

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

}  // namespace ssi::tasks
