#include "tasks/home/triage.h"

#include <algorithm>

namespace ssi::tasks {

bool Triage::HasTime(const DirectTask& task, const std::string& node) const {
  const PoolOutlook& pools = workers_.pools();
  return task.target == node || !pools.ExpectsWorkerSoon() ||
         task.progress.Fits(pools.TermsOf(node));
}

// Suspects run apart, so that the next death of a host shows the culprit.
bool Triage::MayStartOn(const DirectTask& task, const std::string& node) const {
  const auto is_suspect_there = [&node](const auto& entry) {
    const DirectTask& other = entry.second;
    return other.state == DirectTask::State::kRunning && other.node == node &&
           other.progress.IsSuspect();
  };
  return HasTime(task, node) &&
         !(task.progress.IsSuspect() &&
           std::ranges::any_of(tasks_.all(), is_suspect_there));
}

DirectTask* Triage::NextFor(const std::string& node) const {
  return tasks_.NextFor(
      node, [&](const DirectTask& task) { return MayStartOn(task, node); });
}

std::size_t Triage::CountFor(const std::string& node) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(tasks_.waiting(), [&](const DirectTask* task) {
        return task->CanStartOn(node) && MayStartOn(*task, node);
      }));
}

bool Triage::NeedsOtherNode(const DirectTask& task) const {
  return workers_.AnyOpenNode([](const std::string& /*node*/) {
    return true;
  }) && !workers_.AnyOpenNode([&](const std::string& node) {
    return !task.unfit.contains(node) && HasTime(task, node);
  });
}

void Triage::OnEvent(DirectTask& task, const Worker& worker, TaskEvent event) {
  if (worker.is_inherited()) {
    return;  // --resume begins with all its tries
  }
  if (event.cause() != TaskEvent::NODE_LOST) {
    task.progress.OnEvent(event, clock_.Monotonic());
  } else {
    if (workers_.IsUp(task.node)) {
      event.set_cause(TaskEvent::HOST_DIED);
    }
    task.progress.OnEvent(event, worker.loss().at, worker.loss().tasks == 1);
  }
  if (event.kind() == TaskEvent::FAILED) {
    OnHopeless(task, event.text());
  } else if (event.kind() == TaskEvent::EXITED ||
             (event.kind() == TaskEvent::SAVED && HasAdvanced(event))) {
    failures_ = {};
  }
}

std::string Triage::Review(DirectTask& task) {
  std::string reason = task.progress.WhyHopeless(allocations_per_task_);
  if (reason.empty() && task.progress.restores().AreUsedUp() &&
      !workers_.AnyOpenNode([&](const std::string& node) {
        return !task.unfit.contains(node);
      })) {
    reason = fmt::format(
        "{} workers in a row could not resume it ({}): change that, or add "
        "workers like the one that saved it",
        FailureRounds::kLimit, task.progress.restores().reason());
  }
  if (reason.empty()) {
    return ReviewUnfit(task);
  }
  OnHopeless(task, reason);
  if (task.progress.IsSuspect()) {
    for (const auto& [id, other] : tasks_.all()) {
      tasks_.Find(id)->progress.ClearSuspicion();
    }
  }
  return fmt::format("{}; last on {}", reason, task.node);
}

std::string Triage::ReviewUnfit(DirectTask& task) const {
  if (!workers_.AreAllAmong(task.unfit)) {
    return "";
  }
  if (task.has_checkpoint) {
    task.RetryUnfit(clock_.Monotonic());
    return "";
  }
  const PoolOutlook& pools = workers_.pools();
  for (const auto& [node, reason] : task.unfit) {
    if (!pools.ExpectsWorker() || pools.TermsOf(node).in_pool) {
      return fmt::format("no node can run it ({}: {})", node, reason);
    }
  }
  return "";
}

void Triage::OnHopeless(const DirectTask& task, const std::string& reason) {
  if (task.progress.terms().in_pool) {
    allocations_per_task_ = 1;
    failures_.Add(task.progress.started_at(), clock_.Monotonic(),
                  task.Name() + ": " + reason);
  }
}

bool Triage::HasStrayTasks() const {
  return std::ranges::any_of(workers_.all(), [this](const auto& worker) {
    return worker->is_inherited() &&
           std::ranges::any_of(worker->running(), [this](const auto& start) {
             return !tasks_.all().contains(start.first);
           });
  });
}

std::string Triage::WhyBatchFails() const {
  if (!AdmitsLines() && tasks_.all().empty()) {
    return fmt::format(
        "no more lines are started, since one after another makes no progress "
        "({}); --resume goes on",
        failures_.reason());
  }
  return workers_.WhyAllUseless();
}

}  // namespace ssi::tasks
