#include "tasks/host/eviction.h"

#include <algorithm>

namespace ssi::tasks {

namespace {

constexpr std::size_t kSavesAtOnce = 8;
constexpr Nanos kPauseAfterFailedSave = std::chrono::seconds(30);

}  // namespace

std::deque<SaveCandidate> SaveOrder(std::deque<SaveCandidate> tasks,
                                    Nanos time_left) {
  constexpr Nanos kFixedCost = std::chrono::milliseconds(100);
  std::ranges::stable_sort(tasks, std::greater(), [=](const auto& task) {
    return std::pair(
        task.save_time <= time_left,
        task.unsaved_cpu_seconds / InSeconds(task.save_time + kFixedCost));
  });
  return tasks;
}

bool MayBeginSave(const std::map<std::uint64_t, Nanos>& running,
                  Nanos save_time, Nanos time_left) {
  for (const auto& [task, time] : running) {
    save_time += time;
  }
  return running.empty() ||
         (running.size() < kSavesAtOnce && save_time <= time_left / 3);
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
  std::deque<SaveCandidate> candidates;
  for (const auto& [id, task] : tasks_) {
    if (context_.setup.has_requeue()) {
      task->GiveNotice(reason);
    } else if (context_.can_save && !saving_.contains(id) &&
               !failed_at_.contains(id)) {
      candidates.push_back({id, task->UnsavedCpuSeconds(),
                            task->TimeToSave(task->BytesToSave())});
    }
  }
  queue_ = SaveOrder(std::move(candidates), TimeLeft());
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
  std::erase_if(queue_, [task](const auto& one) { return one.task == task; });
  failed_at_.erase(task);
  if (saving_.erase(task) > 0) {
    later_.Call([this] { Proceed(); });
  }
}

Nanos Eviction::TimeLeft() const {
  constexpr Nanos kUsualNotice = std::chrono::seconds(30);  // Slurm's KillWait
  if (!is_final() || !context_.in_allocation) {
    return Nanos::max();
  }
  return cause_ == TaskEvent::TIME_LIMIT
             ? std::max(ends_at_ - SystemClock().Monotonic(), kUsualNotice)
             : kUsualNotice;
}

void Eviction::Proceed() {
  while (!queue_.empty() &&
         MayBeginSave(saving_, queue_.front().save_time, TimeLeft())) {
    const std::uint64_t id = queue_.front().task;
    saving_[id] = queue_.front().save_time;
    queue_.pop_front();
    tasks_.at(id)->SaveAndStop(reason_, [this, id] {
      OnOver(id);
      failed_at_[id] = SystemClock().Monotonic();
    });
  }
  for (const auto& [id, task] : tasks_) {
    if (phase_ == Phase::kOverdue && !saving_.contains(id) &&
        !std::ranges::contains(queue_, id, &SaveCandidate::task)) {
      task->Interrupt(reason_);
    }
  }
}

}  // namespace ssi::tasks
