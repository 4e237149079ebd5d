#include "tasks/home/triage.h"

#include <algorithm>

#include "base/wording.h"

namespace ssi::tasks {

bool Triage::HasTime(const DirectTask& task, const std::string& node) const {
  const PoolOutlook& pools = workers_.pools();
  return task.target == node || !pools.ExpectsWorkerSoon() ||
         task.progress.Fits(pools.TermsOf(node));
}

// A retry does not wait long: the other nodes may be busy for days. The lines
// of a service never end, so it only gives a node with room the time to answer.
bool Triage::PrefersOtherNode(const DirectTask& task,
                              const std::string& node) const {
  const Nanos patience = std::chrono::seconds(options_.port ? 3 : 60);
  return health_.HasFailedOn(task.task.id, node) && task.target != node &&
         clock_.Monotonic() - task.taken_at < patience &&
         workers_.AnyOpenNode([&](const std::string& other) {
           return task.CanStartOn(other) &&
                  !health_.HasFailedOn(task.task.id, other);
         });
}

// Suspects run apart, so that the next death of a host shows the culprit.
bool Triage::MayStartOn(const DirectTask& task, const std::string& node) const {
  const auto is_suspect_there = [&node](const auto& entry) {
    const DirectTask& other = entry.second;
    return other.state == DirectTask::State::kRunning && other.node == node &&
           other.progress.IsSuspect();
  };
  return HasTime(task, node) && !PrefersOtherNode(task, node) &&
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
    return !task.unfit.nodes().contains(node) && HasTime(task, node);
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
  if (event.kind() == TaskEvent::UNFIT) {
    task.unfit.OnRefused(event.obstacle(), event.text());
  } else if (event.kind() == TaskEvent::FAILED) {
    OnHopeless(task, event.text());
  } else if (event.kind() == TaskEvent::EXITED ||
             (event.kind() == TaskEvent::SAVED && HasAdvanced(event) &&
              task.starts_over == 0)) {
    failures_ = {};
  }
}

bool Triage::CannotResume(const DirectTask& task) const {
  const ResumeTries& tries = task.unfit;
  if (tries.reason().empty() || task.must_start_over) {
    return false;
  }
  if (tries.obstacle() == TaskEvent::DAMAGE) {
    return true;
  }
  if (task.progress.restores().AreUsedUp() &&
      !workers_.AnyOpenNode([&](const std::string& node) {
        return !tries.nodes().contains(node);
      })) {
    return true;
  }
  const bool awaits_worker =
      tries.obstacle() == TaskEvent::NODE && workers_.pools().ExpectsWorker();
  return !awaits_worker && workers_.AreAllAmong(tries.nodes()) &&
         tries.AreUsedUp(tasks_.all().size() > tasks_.waiting().size());
}

std::string Triage::Review(DirectTask& task) {
  // Slurm's answer can take a minute, in which the task may have run elsewhere.
  for (const std::string& node : task.cut_short_on) {
    if (workers_.pools().HasRunOutOfMemory(node)) {
      std::string reason = fmt::format(
          "Slurm has killed its worker {} for lack of memory: reserve more "
          "with "
          "--mem, so that fewer tasks share a worker, or add workers with more "
          "memory",
          node);
      OnHopeless(task, reason);
      return reason;
    }
  }
  if (CannotResume(task) && options_.start_over) {
    task.must_start_over = true;
    task.unfit = {};
  } else if (CannotResume(task)) {
    std::string reason = task.unfit.WhyNotResumed(task.node);
    if (task.unfit.obstacle() == TaskEvent::NODE) {
      OnHopeless(task, reason);
    }
    return reason;
  }
  if (options_.max_runs != 0 &&
      task.runs >= task.inherited_runs + options_.max_runs) {
    return fmt::format(
        "it has not finished in {} runs: {} to go on; {} allows more",
        options_.max_runs, AdviceFor(Remedy::kResume),
        AdviceFor(Remedy::kMoreRuns));
  }
  std::string reason = task.progress.WhyHopeless(allocations_per_task_);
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
  if (!workers_.AreAllAmong(task.unfit.nodes())) {
    return "";
  }
  if (task.has_checkpoint) {
    task.unfit.Wait(clock_.Monotonic());
    return "";
  }
  const PoolOutlook& pools = workers_.pools();
  for (const auto& [node, reason] : task.unfit.nodes()) {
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
        "({}); {} to go on",
        failures_.reason(), AdviceFor(Remedy::kResume));
  }
  return workers_.WhyAllUseless();
}

}  // namespace ssi::tasks
