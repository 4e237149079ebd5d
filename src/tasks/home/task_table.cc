#include "tasks/home/task_table.h"

#include <algorithm>
#include <utility>

#include "proto/task_numbers.h"
#include "tasks/accounting/writer.h"
#include "tasks/messages.h"

namespace ssi::tasks {

static const char* EventName(TaskEvent::Kind kind) {
  switch (kind) {
    case TaskEvent::STARTED:
      return "started";
    case TaskEvent::CHECKPOINTED:
      return "checkpoint";
    case TaskEvent::SAVED:
      return "saved";
    default:
      return EndsAttempt(kind) ? "ended" : "interrupted";
  }
}

std::string DirectTask::Name() const {
  return task.Name();
}

bool DirectTask::IsSupersededBy(const StartId& other) const {
  return state != State::kFinishing && other.attempt() == id.attempt() &&
         other.start() >= id.start();
}

void DirectTask::Account(const TaskEvent& event) {
  if (event.kind() == TaskEvent::CHECKPOINTED ||
      event.kind() == TaskEvent::SAVED) {
    has_checkpoint = !event.is_requeued();
    started_at = Nanos(event.started_at());
    run_time = Nanos(event.run_time());
    unfit.OnProgress();
  } else if (event.kind() == TaskEvent::RUNNING) {
    has_run = true;
    runs = event.earlier_runs() + 1;
    must_start_over = false;
    starts_over += event.has_started_over() ? 1U : 0U;
    if (event.has_started_over() || event.is_from_zero()) {
      has_checkpoint = false;
    }
  }
}

void DirectTask::Record(const TaskEvent& event, const std::string& on_node,
                        Nanos now) {
  const double time = InSeconds(event.time() == 0 ? now : Nanos(event.time()));
  const TaskEvent::Kind kind = event.kind();
  record.set_cpu_seconds(
      std::max(record.cpu_seconds(), event.total_cpu_seconds()));
  record.set_peak_memory(std::max(record.peak_memory(), event.peak_memory()));
  if (kind == TaskEvent::CHECKPOINTED || kind == TaskEvent::SAVED) {
    record.set_checkpointed_at(std::max(record.checkpointed_at(), time));
    record.clear_save_failure();
    save_failures = {};
  }
  if (IsSameStart(id, event.id()) &&
      (kind == TaskEvent::STARTED || !EndsStart(kind) ||
       kind == TaskEvent::SAVED)) {
    record.set_run_seconds(InSeconds(Nanos(event.run_time())));
    record.set_as_of(time);
  }
  if (kind != TaskEvent::RUNNING) {
    accounting::AddEvent(record, EventName(kind), on_node, time);
  }
}

void DirectTask::RecordFailedSave(const std::string& reason, Nanos now) {
  if (save_failures.HaveLasted(now)) {
    record.set_save_failure(ValidUtf8(reason));
  }
}

StartTask DirectTask::NextStart() const {
  StartTask start;
  start.set_cpu_seconds(record.cpu_seconds());
  start.set_peak_memory(record.peak_memory());
  *start.mutable_id() = id;
  start.set_job_id(job_id);
  start.set_earlier_runs(runs);
  start.set_line_number(task.line_number);
  start.set_started_at(started_at.count());
  start.set_run_time(run_time.count());
  start.set_start_over(must_start_over                 ? StartTask::NOW
                       : starts_over >= kMaxStartsOver ? StartTask::NEVER
                                                       : StartTask::IF_SAFE);
  return start;
}

TaskEvent DirectTask::EndEvent(TaskEvent::Kind kind, Nanos now) const {
  TaskEvent end;
  end.set_kind(kind);
  *end.mutable_id() = id;
  end.set_started_at((started_at == Nanos(0) ? now : started_at).count());
  end.set_run_time(run_time.count());
  return end;
}

void DirectTask::Note(Nanos now, const std::string& text) {
  constexpr std::size_t kMaxEntries = 30;
  if (history.size() == kMaxEntries) {
    history.pop_front();
  }
  history.emplace_back().set_time(InSeconds(now));
  history.back().set_text(text);
}

DirectTask& TaskTable::Add(batch::Task task) {
  DirectTask& added = tasks_[task.id];
  added.id.set_task(task.id);
  added.id.set_attempt(task.attempt);
  // The number ends in that of the line, if possible.
  added.index =
      static_cast<std::int32_t>(task.serial % proto::kTaskNumbersPerBatch);
  while (std::cmp_less(by_index_.size(), proto::kTaskNumbersPerBatch) &&
         !by_index_.emplace(added.index, &added).second) {
    added.index = (added.index + 1) % proto::kTaskNumbersPerBatch;
  }
  added.task = std::move(task);
  waiting_.push_back(&added);
  return added;
}

void TaskTable::Remove(std::uint64_t id) {
  DirectTask& task = tasks_.at(id);
  std::erase(waiting_, &task);
  by_index_.erase(task.index);
  tasks_.erase(id);
}

DirectTask* TaskTable::Find(std::uint64_t id) {
  const auto found = tasks_.find(id);
  return found == tasks_.end() ? nullptr : &found->second;
}

DirectTask* TaskTable::FindByIndex(std::int32_t index) {
  const auto found = by_index_.find(index);
  return found == by_index_.end() ? nullptr : found->second;
}

DirectTask* TaskTable::NextFor(
    const std::string& node,
    const std::function<bool(const DirectTask&)>& filter) {
  const auto found =
      std::ranges::find_if(waiting_, [&](const DirectTask* task) {
        return task->CanStartOn(node) && (!filter || filter(*task));
      });
  return found == waiting_.end() ? nullptr : *found;
}

void TaskTable::OnStarted(DirectTask& task, const std::string& host,
                          const std::string& node) {
  std::erase(waiting_, &task);
  task.state = DirectTask::State::kRunning;
  task.host = host;
  task.node = node;
}

void TaskTable::Requeue(DirectTask& task, const TaskEvent& end) {
  task.state = DirectTask::State::kWaiting;
  task.id.set_start(task.id.start() + 1);
  task.earlier_cpu_seconds += end.cpu_seconds();
  task.usage.Clear();
  task.not_saved.clear();
  if (end.cause() == TaskEvent::NOTICE || end.cause() == TaskEvent::NODE_LOST) {
    constexpr std::size_t kRemembered = 16;
    task.cut_short_on.push_front(task.node);
    task.cut_short_on.resize(std::min(task.cut_short_on.size(), kRemembered));
  }
  waiting_.push_front(&task);
  if (end.kind() == TaskEvent::UNFIT) {
    task.has_checkpoint = true;
    task.unfit.Exclude(task.node, end.text());
  } else if (end.kind() == TaskEvent::INTERRUPTED) {
    // A host that lives on but cannot run it must not use up all its tries.
    if (std::exchange(task.lost_on, task.host) == task.host &&
        task.progress.losses() > 2) {
      task.unfit.Exclude(task.node, end.text());
    }
  }
}

void TaskTable::MakeDormant(DirectTask& task) {
  std::erase(waiting_, &task);
  dormant_.insert(&task);
  task.state = DirectTask::State::kDormant;
}

void TaskTable::Wake(DirectTask& task) {
  dormant_.erase(&task);
  waiting_.push_front(&task);
  task.state = DirectTask::State::kWaiting;
}

void TaskTable::OnFinishing(DirectTask& task) {
  dormant_.erase(&task);
  std::erase(waiting_, &task);
  task.state = DirectTask::State::kFinishing;
}

}  // namespace ssi::tasks
