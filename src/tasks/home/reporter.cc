#include "tasks/home/reporter.h"

#include <algorithm>
#include <utility>

#include "base/files.h"

namespace ssi::tasks {

namespace {

constexpr unsigned kMaxRepeats = 5;
constexpr Nanos kReportDelay = std::chrono::seconds(1);

}  // namespace

void Reporter::Note(DirectTask& task, const std::string& text) {
  task.Note(clock_.Real(), text);
  if (options_.verbose) {
    client_.Say(task.Name() + ": " + text);
  }
}

void Reporter::Warn(DirectTask& task, const std::string& text) {
  Note(task, text);
  const unsigned count = ++repeats_[text];
  if (!options_.verbose && count <= kMaxRepeats) {
    client_.Say(fmt::format(
        "{}: {}{}", task.Name(), text,
        count == kMaxRepeats ? " (only -v reports this again)" : ""));
  }
}

void Reporter::OnRequeued(DirectTask& task, const TaskEvent& end) {
  if (end.kind() == TaskEvent::SAVED) {
    Note(task, fmt::format("saved on {} ({})", task.node, end.text()));
  } else if (end.kind() == TaskEvent::UNFIT) {
    Warn(task, fmt::format("cannot resume on {}: {}", task.node, end.text()));
  } else if (end.kind() == TaskEvent::INTERRUPTED) {
    Warn(task,
         fmt::format("interrupted on {} ({}); it {}", task.node, end.text(),
                     task.has_checkpoint ? "goes on from its last checkpoint"
                                         : "starts again"));
  }
}

void Reporter::OnReady(const Worker& worker, const Welcome& welcome,
                       const CallerPaths& caller) {
  if (unreachable_.erase(worker.id()) > 0) {
    client_.Say(fmt::format("node {} is back", worker.node()));
  }
  if (!welcome.cannot_save().empty() &&
      ++repeats_[welcome.cannot_save()] == 1) {
    client_.Say(fmt::format(
        "tasks cannot be saved on {}, and start again if it ends: {}",
        worker.node(), welcome.cannot_save()));
  }
  for (const std::string& directory : worker.unshared()) {
    const std::string risk =
        ++repeats_[directory] == 1 ? RiskOfLacking(directory, caller) : "";
    if (!risk.empty()) {
      client_.Say(fmt::format("node {} does not share {}: {}", worker.node(),
                              directory, risk));
    }
  }
}

void Reporter::Look(const std::string& shortage) {
  for (const auto& worker : workers_.all()) {
    if (worker->state() == Worker::State::kUnreachable &&
        worker->TimeInState() > kReportDelay && !worker->running().empty() &&
        unreachable_.insert(worker->id()).second) {
      client_.Say(
          fmt::format("node {} is unreachable; its tasks run on there for as "
                      "long as it renews its lease",
                      worker->node()));
    }
  }
  if (std::exchange(shortage_, shortage) != shortage) {
    shortage_since_ = clock_.Monotonic();
  }
  if (!shortage.empty() && shortage_since_ &&
      clock_.Monotonic() - *shortage_since_ > kReportDelay) {
    shortage_since_.reset();
    client_.Say("waiting for " + shortage);
  }
}

void Reporter::Describe(const TaskTable& tasks,
                        wire::BatchStatus& status) const {
  const auto& waiting = tasks.waiting();
  status.set_running(status.running() -
                     std::min<std::uint64_t>(status.running(), waiting.size()));
  wire::DirectBatch& direct = *status.mutable_direct();
  direct.set_ready(
      options_.only_collects ? 0 : client_.Startable() + waiting.size());
  direct.set_saved(static_cast<std::uint64_t>(
      std::ranges::count(waiting, true, &DirectTask::has_checkpoint)));
  direct.set_waits_for(direct.ready() == 0 ? "" : WaitsFor(tasks.First()));
  direct.set_cpus(std::max(options_.cpus, 1U));
  direct.set_memory(options_.memory);
  direct.set_checkpoints(options_.checkpoints.directory);
  direct.mutable_near()->Add(options_.near.begin(), options_.near.end());
}

std::string Reporter::Shortage(const DirectTask* task) const {
  std::string shortage = workers_.Shortage();
  if (shortage.empty() && task != nullptr &&
      workers_.AreAllAmong(task->unfit)) {
    const auto& [node, reason] = *task->unfit.begin();
    return fmt::format("a node that can resume {} ({}: {})", task->Name(), node,
                       reason);
  }
  return shortage;
}

std::string Reporter::WaitsFor(const DirectTask* task) const {
  if (std::string shortage = Shortage(task); !shortage.empty()) {
    return shortage;
  }
  return fmt::format(
      "{}{}{}",
      options_.cpus > 1 ? fmt::format("{} free CPUs", options_.cpus)
                        : "a free CPU",
      options_.memory > 0 ? " and " + FormatSize(options_.memory) : "",
      task != nullptr && !task->target.empty() ? " on " + task->target : "");
}

}  // namespace ssi::tasks
