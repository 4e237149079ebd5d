#include "tasks/queue/overview.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <sstream>
#include <tuple>

#include "base/clock.h"
#include "base/files.h"
#include "base/this_machine.h"
#include "tasks/accounting/report.h"
#include "tasks/accounting/states.h"
#include "tasks/home/job_ids.h"
#include "tasks/queue/client.h"

namespace ssi::queue {

namespace {

bool Passes(const accounting::Task& task, const TaskFilter& filter) {
  return (filter.state.empty() || task.state() == filter.state) &&
         (filter.text.empty() ||
          fmt::format("{} {} {} {} {}", task.id(), task.state(), task.node(),
                      task.name(), task.cause())
              .contains(filter.text));
}

accounting::Batch WithTasks(const accounting::StoredBatch& stored,
                            const std::string& id) {
  std::map<std::uint32_t, accounting::Task> by_key;
  ForEachTask(stored, [&](const accounting::Task& task) {
    if (id.empty() || task.id() == id) {
      by_key[task.key()] = task;
    }
  });
  accounting::Batch batch = stored.batch;
  for (auto& [key, task] : by_key) {
    *batch.add_tasks() = std::move(task);
  }
  return batch;
}

// Reads no records of the jobs that the limit is sure to leave out.
void AddSubmittedJobs(const Store& store, const TaskFilter& filter,
                      std::vector<accounting::Batch>& all) {
  const auto jobs = ListJobs(store);
  std::size_t listed = 0;
  for (const auto& stored : jobs | std::views::reverse) {
    const accounting::Counts& counts = stored.batch.counts();
    const auto job =
        listed < filter.limit ||
                counts.running() + counts.saved() + counts.failed() > 0
            ? store
                  .ReadJob(
                      ParseNumber<std::uint32_t>(stored.batch.id()).value_or(0))
                  .value_or(Job())
            : Job();
    all.push_back(job.id() != 0 ? DescribeJob({store, job, {job.id()}})
                                : stored.batch);
    listed += static_cast<std::size_t>(std::ranges::count_if(
        all.back().tasks(),
        [&filter](const auto& task) { return Passes(task, filter); }));
  }
}

Result<std::vector<accounting::Batch>> Collect(const TaskFilter& filter) {
  const std::string& id = filter.id;
  if (IsJobId(id)) {
    SSI_ASSIGN(const FoundJob found, FindJob(id));
    return std::vector{DescribeJob(found)};
  }
  std::vector<accounting::Batch> all;
  const auto batches = accounting::ListBatches();
  for (const auto& stored : batches | std::views::reverse) {
    all.push_back(WithTasks(stored, id));
    if (!id.empty() && !all.back().tasks().empty()) {
      return std::vector{all.back()};
    }
  }
  if (!id.empty()) {
    return Fail(ErrorCode::kInvalid, "there is no task {} (see ssictl tasks)",
                id);
  }
  for (const Store& store : Store::All()) {
    AddSubmittedJobs(store, filter, all);
  }
  std::ranges::stable_sort(all, {}, &accounting::Batch::started_at);
  return all;
}

int Urgency(const accounting::Task& task) {
  return GetState(task) == accounting::TaskState::kRunning ||
                 GetState(task) == accounting::TaskState::kSaved
             ? 0
         : GetState(task) == accounting::TaskState::kFailed ? 1
                                                            : 2;
}

// This host's ssid describes its own pools, in more detail.
std::string QueueStatus(const Store& store) {
  const auto owner = EnsureServed(store);
  std::string text =
      fmt::format("queue:      {}\n", !owner           ? owner.error().message
                                      : owner->empty() ? "looking for an owner"
                                                       : "served by " + *owner);
  const bool is_here = owner && owner->ends_with(" on " + HostName());
  std::istringstream lines(ReadFile(store.File("status")).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    if (!is_here || !line.starts_with("workers:")) {
      text += line + "\n";
    }
  }
  return text;
}

double TimeOfNews(const accounting::Batch& batch) {
  return GetState(batch) == accounting::BatchState::kActive
             ? batch.started_at()
             : batch.updated_at();
}

}  // namespace

bool IsJobId(const std::string& id) {
  return JobName::Parse(id).value_or(JobName()).id >= tasks::JobIds::kFirst;
}

Result<std::int32_t> TaskNumberOfJob(const std::string& id) {
  SSI_ASSIGN(const FoundJob found, FindJob(id));
  const accounting::Batch job = DescribeJob(found);
  if (job.tasks_size() != 1 ||
      GetState(job.tasks(0)) != accounting::TaskState::kRunning) {
    return Fail(ErrorCode::kGone, "job {} {} (see ssictl tasks)", id,
                job.tasks_size() > 1 ? "is an array: name one of its elements"
                                     : "is not running");
  }
  SSI_ASSIGN(const std::string owner, EnsureServed(found.store));
  if (!owner.ends_with(" on " + HostName())) {
    return Fail(ErrorCode::kUnsupported,
                "job {} can be reached only from the home of its queue ({})",
                id, owner.empty() ? "none at present" : owner);
  }
  return job.tasks(0).number();
}

Result<accounting::Batches> ListTasks(const TaskFilter& filter) {
  SSI_ASSIGN(auto all, Collect(filter));
  struct Choice {
    accounting::Batch* batch = nullptr;
    accounting::Task task;
  };
  std::vector<Choice> chosen;
  for (accounting::Batch& batch : all | std::views::reverse) {
    for (accounting::Task& task : *batch.mutable_tasks()) {
      if (Passes(task, filter)) {
        chosen.push_back({&batch, std::move(task)});
      }
    }
    batch.clear_tasks();
  }
  if (chosen.size() > filter.limit) {
    std::ranges::stable_sort(
        chosen, {}, [](const Choice& one) { return Urgency(one.task); });
    chosen.resize(filter.limit);
  }
  for (auto& [batch, task] : chosen) {
    *batch->add_tasks() = std::move(task);
  }
  accounting::Batches listed;
  for (accounting::Batch& batch : all) {
    *listed.add_batches() = std::move(batch);
  }
  return listed;
}

std::string WorkStatus() {
  accounting::Batches all;
  for (const auto& stored : accounting::ListBatches()) {
    *all.add_batches() = stored.batch;
  }
  std::string queues;
  for (const Store& store : Store::All()) {
    for (const auto& stored : ListJobs(store)) {
      *all.add_batches() = stored.batch;
    }
    if (store.HasWork()) {
      queues += QueueStatus(store);
    }
  }
  // The last ones are shown, so a long job must come by the time of its end.
  std::stable_sort(all.mutable_batches()->pointer_begin(),
                   all.mutable_batches()->pointer_end(),
                   [](const auto* one, const auto* other) {
                     return TimeOfNews(*one) < TimeOfNews(*other);
                   });
  return accounting::StatusText(all, InSeconds(SystemClock().Real())) + queues;
}

}  // namespace ssi::queue
