#include "tasks/host/eviction.h"

#include <algorithm>

namespace ssi::tasks {

namespace {

constexpr std::size_t kSavesAtOnce = 8;
constexpr Nanos kPauseAfterFailedSave = std::chrono::seconds(30);

}  // namespace

std::deque<std::uint64_t> SaveOrder(std::vector<TaskUsage> tasks) {
  std::ranges::stable_sort(tasks, std::greater(), [](const TaskUsage& task) {
    return task.cpu_seconds() / static_cast<double>(task.memory() + 1);
  });
  std::deque<std::uint64_t> order;
  for (const TaskUsage& task : tasks) {
    order.push_back(task.task());
  }
  return order;
}

Nanos TimeToFinish(Nanos deadline) {
  using std::chrono::seconds;
  if (deadline <= Nanos(0)) {
    return seconds(10);  // Slurm allows 30 s
  }
  return std::max(
      Nanos(0),
      deadline - std::clamp<Nanos>(deadline / 10, seconds(2), seconds(5)));
}

void Eviction::Save(const std::string& reason) {
  reason_ = reason;
  std::erase_if(failed_at_,
                [now = SystemClock().Monotonic()](const auto& failed) {
                  return now - failed.second > kPauseAfterFailedSave;
                });
  std::vector<TaskUsage> candidates;
  for (const auto& [id, task] : tasks_) {
    if (context_.setup.has_requeue()) {
      task->GiveNotice(reason);
    } else if (context_.can_save && !saving_.contains(id) &&
               !failed_at_.contains(id)) {
      candidates.push_back(task->Usage());
    }
  }
  queue_ = SaveOrder(std::move(candidates));
  Proceed();
}

void Eviction::Clear(const std::string& reason, TaskEvent::Cause cause,
                     Nanos delay) {
  if (const Nanos end = SystemClock().Monotonic() + delay; end < ends_at_) {
    ends_at_ = end;
    deadline_.Start(delay, [this] {
      phase_ = Phase::kOverdue;
      next_round_.Stop();
      Save(reason_);
    });
  }
  if (!is_final()) {
    phase_ = Phase::kNodeEnds;
    cause_ = cause;
    reason_ = reason;
    failed_at_.clear();
    // Slurm's SIGCONT follows its SIGTERM, and would thaw the tasks.
    SaveAllAfter(context_.in_allocation ? kShutdownSkew : Nanos(0));
  }
}

void Eviction::SaveAllAfter(Nanos pause) {
  next_round_.Start(pause, [this, pause] {
    failed_at_.clear();
    Save(reason_);
    SaveAllAfter(std::clamp<Nanos>(2 * pause, std::chrono::seconds(1),
                                   kPauseAfterFailedSave / 2));
  });
}

void Eviction::OnOver(std::uint64_t task) {
  std::erase(queue_, task);
  failed_at_.erase(task);
  if (saving_.erase(task) > 0) {
    later_.Call([this] { Proceed(); });
  }
}

void Eviction::Proceed() {
  while (!queue_.empty() && saving_.size() < kSavesAtOnce) {
    const std::uint64_t id = queue_.front();
    queue_.pop_front();
    saving_.insert(id);
    tasks_.at(id)->SaveAndStop(reason_, [this, id] {
      OnOver(id);
      failed_at_[id] = SystemClock().Monotonic();
    });
  }
  for (const auto& [id, task] : tasks_) {
    if (phase_ == Phase::kOverdue && !saving_.contains(id) &&
        std::ranges::count(queue_, id) == 0) {
      task->Interrupt(reason_);
    }
  }
}

}  // namespace ssi::tasks
