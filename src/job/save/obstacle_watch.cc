#include "job/save/obstacle_watch.h"

#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include <fmt/ranges.h>

#include "checkpoint/objects/system_v.h"
#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/sockets/idle_connections.h"
#include "checkpoint/space/containers.h"
#include "checkpoint/store/obstacle_note.h"

namespace ssi {

namespace {

constexpr Nanos kFirstMinute = std::chrono::minutes(1);
constexpr Nanos kShortLookInterval = std::chrono::seconds(1);
constexpr Nanos kLongLookInterval = std::chrono::seconds(10);
constexpr int kRunTimePerLook = 100;  // a look walks all of the task's memory
// After these times, an obstacle counts as lasting, and so does a failure whose
// cause is unknown.
constexpr Nanos kLastingObstacle = std::chrono::seconds(2);
constexpr Nanos kLastingFailure = std::chrono::seconds(10);

// Returns "" if there is none, and nullopt if it cannot tell.
std::optional<std::string> VisibleObstacle(HostPid root, bool reconnects) {
  const std::vector<HostPid> processes = checkpoint::TreeBelow(root);
  const auto found =
      checkpoint::FindObstacles(processes, ::getpid(), /*reconnects=*/true);
  if (!found || !checkpoint::CheckNoContainerStarts(processes)) {
    return std::nullopt;
  }
  if (!found->empty()) {
    return fmt::format("{}", fmt::join(*found, "\n"));
  }
  Status other = checkpoint::CheckUsesNoSystemV(processes);
  if (other && !reconnects) {
    other = checkpoint::CheckNoConnectionStaysInUse(processes);
  }
  return other ? "" : other.error().message;
}

}  // namespace

ObstacleWatch::ObstacleWatch(const Job& job, JobCheckpoints& checkpoints)
    : job_(job),
      checkpoints_(checkpoints),
      began_at_(job.clock.Monotonic() -
                Nanos(job.options.task->state.run_time())),
      saved_at_(job.options.restore ? job.options.task->state.run_time() : 0),
      timer_(job.loop) {
  LookAfter(kShortLookInterval);
}

Nanos ObstacleWatch::RunTime() const {
  return job_.clock.Monotonic() - began_at_;
}

void ObstacleWatch::OnSaved(Nanos run_time) {
  saved_at_ = run_time;
  seen_since_.reset();
  failing_since_.reset();
  if (std::exchange(is_noted_, false)) {
    checkpoint::ObstacleNote::Remove(checkpoints_.directory());
  }
}

void ObstacleWatch::OnFailed(const Error& error) {
  if (error.code == ErrorCode::kRetry) {
    return;
  }
  failing_since_ = failing_since_.value_or(RunTime());
  if (error.code == ErrorCode::kUnsupported ||
      RunTime() - *failing_since_ >= kLastingFailure) {
    // The next look tells whether it has passed. That is tried once, since no
    // look may be able to see the cause.
    if (!is_noted_) {
      seen_since_ = RunTime();
    }
    Note(error.message);
  }
}

void ObstacleWatch::LookAfter(Nanos delay) {
  if (saved_at_ < kFirstMinute) {
    timer_.Start(delay, [this] { Look(); });
  }
}

void ObstacleWatch::Look() {
  const Nanos now = RunTime();
  const Nanos used = CpuTimeOfThisThread();
  const auto obstacle =
      checkpoints_.busy()
          ? std::nullopt
          : VisibleObstacle(HostPid{job_.main}, checkpoints_.reconnects());
  const Nanos cost = CpuTimeOfThisThread() - used;
  if (obstacle && !obstacle->empty()) {
    seen_since_ = seen_since_.value_or(now);
    if (now - *seen_since_ >= kLastingObstacle && !is_noted_) {
      Note(*obstacle);
      job_.front->SendText(FrontMessage::Kind::kUnsavable, *obstacle);
    }
  } else if (obstacle && std::exchange(seen_since_, std::nullopt) &&
             is_noted_) {
    checkpoints_.Take(nullptr);  // it keeps what was delivered meanwhile
  }
  const Nanos interval =
      std::max(std::clamp(now / 2, kShortLookInterval, kLongLookInterval),
               kRunTimePerLook * cost);
  LookAfter(seen_since_ && !is_noted_ ? kShortLookInterval : interval);
}

void ObstacleWatch::Note(const std::string& reason) {
  is_noted_ =
      is_noted_ || checkpoint::ObstacleNote{checkpoints_.newest().number,
                                            saved_at_ < kFirstMinute, reason}
                       .Write(checkpoints_.directory())
                       .has_value();
}

}  // namespace ssi
