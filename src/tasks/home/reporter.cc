#include "tasks/home/reporter.h"

#include <algorithm>
#include <bit>
#include <cctype>
#include <utility>

#include "base/files.h"
#include "base/text_format.h"
#include "tasks/runs/checkpoint_record.h"
#include "tasks/runs/saved_run.h"

namespace ssi::tasks {

namespace {

constexpr unsigned kMaxRepeats = 5;
constexpr Nanos kReportDelay = std::chrono::seconds(1);
constexpr Nanos kFirstReminder = std::chrono::hours(6);

}  // namespace

std::string Reporter::KindOf(std::string text, const std::string& node) const {
  if (!workers_.pools().has_pools()) {
    return text;
  }
  if (const auto at = text.find(node); at != std::string::npos) {
    text.erase(at, node.size());
  }
  std::erase_if(text, [](unsigned char c) { return std::isdigit(c) != 0; });
  return text;
}

void Reporter::SayRarely(const std::string& text, const std::string& node) {
  const unsigned count = ++repeats_[KindOf(text, node)];
  if (options_.verbose || count <= kMaxRepeats) {
    client_.Say(text);
  } else if (std::has_single_bit(count)) {
    client_.Say(fmt::format("{} ({} times so far)", text, count));
  }
}

void Reporter::Note(DirectTask& task, const std::string& text) {
  task.Note(clock_.Real(), text);
  if (options_.verbose) {
    client_.Say(task.Name() + ": " + text);
  }
}

void Reporter::Warn(DirectTask& task, const std::string& text) {
  Note(task, text);
  const unsigned count = ++repeats_[KindOf(text, task.node)];
  if (!options_.verbose && count <= kMaxRepeats) {
    client_.Say(fmt::format(
        "{}: {}{}", task.Name(), text,
        count == kMaxRepeats ? " (only -v reports this again)" : ""));
  }
}

void Reporter::SuggestRequeue() {
  const std::string advice = AdviceToSaveItself();
  if (++repeats_[advice] == 1) {
    client_.Say(advice);
  }
}

void Reporter::OnStartedOver(DirectTask& task) {
  started_again_.insert(task.task.id);
  if (task.must_start_over) {
    Warn(task, "it starts again from the beginning (--start-over)");
  }
}

void Reporter::Conclude() {
  if (!started_again_.empty() && options_.command.empty()) {
    client_.Say(fmt::format(
        "{} started again from the beginning, and may have found the files of "
        "an earlier start",
        started_again_.size() == 1
            ? "1 line was"
            : fmt::format("{} lines were", started_again_.size())));
  }
}

void Reporter::OnRequeued(DirectTask& task, const TaskEvent& end) {
  if (end.was_idle() && !options_.port &&
      task.progress.HadItsTime(end, clock_.Monotonic())) {
    Warn(task, fmt::format("it has used next to no CPU time in its allocation "
                           "on {}; if it is stuck, ssictl logs and ssictl "
                           "debug show where",
                           task.node));
  }
  if (end.kind() == TaskEvent::INTERRUPTED && !task.has_checkpoint &&
      !task.has_zero && !options_.requeue) {
    started_again_.insert(task.task.id);
  }
  if (end.kind() == TaskEvent::SAVED) {
    Note(task,
         fmt::format("{} on {} ({})", end.is_requeued() ? "requeued" : "saved",
                     task.node, end.text()));
  } else if (end.kind() == TaskEvent::UNFIT) {
    Warn(task, fmt::format("cannot resume on {}: {}", task.node, end.text()));
  } else if (end.kind() == TaskEvent::INTERRUPTED) {
    Warn(task,
         fmt::format("interrupted on {} ({}); it {}", task.node, end.text(),
                     DescribeNextStart(task.has_checkpoint, task.has_zero)));
  }
}

void Reporter::OnNotSaved(DirectTask& task, const std::string& reason) {
  if (std::exchange(task.not_saved, reason) != reason) {
    Warn(task, fmt::format("not saved on {}: {}", task.node, reason));
    SuggestRequeue();
  }
}

void Reporter::OnRefused(const std::string& node, const std::string& reason) {
  SayRarely(fmt::format("node {} is not used: {}", node, reason), node);
}

void Reporter::OnReady(const Worker& worker, const Welcome& welcome,
                       const CallerPaths& caller) {
  if (unreachable_.erase(worker.id()) > 0) {
    SayRarely(fmt::format("node {} is back", worker.node()), worker.node());
  }
  if (!welcome.cannot_save().empty() &&
      ++repeats_[welcome.cannot_save()] == 1) {
    client_.Say(fmt::format(
        "tasks cannot be saved on {}, and start again if it ends: {}",
        worker.node(), welcome.cannot_save()));
    SuggestRequeue();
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
  std::erase_if(unreachable_, [this](const std::string& host) {
    return workers_.Find(host) == nullptr;
  });
  for (const auto& worker : workers_.all()) {
    if (worker->state() == Worker::State::kUnreachable &&
        worker->TimeInState() > kReportDelay && !worker->running().empty() &&
        unreachable_.insert(worker->id()).second) {
      SayRarely(fmt::format(
                    "node {} is {}", worker->node(),
                    workers_.pools().IsSuspended(worker->node())
                        ? "suspended by the batch system; its tasks wait there"
                        : "unreachable; its tasks run on there for as long as "
                          "it renews its lease"),
                worker->node());
    }
  }
  if (const std::string kind = KindOf(shortage, "");
      std::exchange(shortage_, kind) != kind) {
    shortage_since_ = clock_.Monotonic();
    report_after_ = kReportDelay;
  }
  if (shortage.empty() ||
      clock_.Monotonic() - shortage_since_ <= report_after_) {
    return;
  }
  if (report_after_ == kReportDelay) {
    SayRarely("waiting for " + shortage);
    report_after_ = kFirstReminder;
  } else {
    client_.Say("still waiting for " + shortage);
    report_after_ *= 2;
  }
}

void Reporter::Describe(const TaskTable& tasks,
                        wire::BatchStatus& status) const {
  const auto& waiting = tasks.waiting();
  const std::size_t dormant = tasks.dormant().size();
  status.set_running(
      status.running() -
      std::min<std::uint64_t>(status.running(), waiting.size() + dormant));
  wire::DirectBatch& direct = *status.mutable_direct();
  const std::size_t lines = triage_.AdmitsLines() ? client_.Startable() : 0;
  direct.set_ready(options_.only_collects ? 0 : lines + waiting.size());
  status.set_startable(direct.ready());
  direct.set_unfit(static_cast<std::uint64_t>(
      std::ranges::count_if(waiting, [this](const DirectTask* task) {
        return triage_.NeedsOtherNode(*task);
      })));
  for (const std::string& node : workers_.Refused()) {
    direct.add_refused(node);
  }
  direct.set_saved(dormant + static_cast<std::uint64_t>(std::ranges::count(
                                 waiting, true, &DirectTask::has_checkpoint)));
  direct.set_waits_for(direct.ready() == 0 ? "" : WaitsFor(tasks.First()));
  options_.request.Describe(direct);
  direct.set_requeue(options_.requeue.has_value());
  direct.set_checkpoints(options_.checkpoints.directory);
  direct.mutable_near()->Add(options_.near.begin(), options_.near.end());
}

std::string Reporter::Shortage(const DirectTask* task) const {
  std::string shortage = workers_.Shortage();
  if (shortage.empty() && task != nullptr &&
      workers_.AreAllAmong(task->unfit.nodes())) {
    const auto& [node, reason] = *task->unfit.nodes().begin();
    return fmt::format("a node that can resume {} ({}: {})", task->Name(), node,
                       reason);
  }
  if (shortage.empty() && task != nullptr && workers_.pools().ExpectsWorker() &&
      triage_.NeedsOtherNode(*task)) {
    return fmt::format("a worker with {} left for {}: {}",
                       FormatDuration(task->progress.TimeNeeded()),
                       task->Name(), workers_.pools().Describe());
  }
  return shortage;
}

std::string Reporter::WaitsFor(const DirectTask* task) const {
  if (task != nullptr && task->state == DirectTask::State::kDormant) {
    return "a connection";
  }
  if (std::string shortage = Shortage(task); !shortage.empty()) {
    return shortage;
  }
  const TaskRequest& request = options_.request;
  return fmt::format(
      "{}{}{}{}{}",
      request.cpus() > 1 ? fmt::format("{} free CPUs", request.cpus())
                         : "a free CPU",
      request.gpus > 1    ? fmt::format(" and {} GPUs", request.gpus)
      : request.gpus == 1 ? " and a GPU"
                          : "",
      request.memory > 0 ? " and " + FormatSize(request.memory) : "",
      task != nullptr && !task->target.empty() ? " on " + task->target : "",
      workers_.pools().ExpectsWorker() ? "; " + workers_.pools().Describe()
                                       : "");
}

}  // namespace ssi::tasks
