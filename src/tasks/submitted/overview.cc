#include "tasks/submitted/overview.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "base/clock.h"
#include "base/environment.h"
#include "base/files.h"
#include "base/paths.h"
#include "node/control/control_client.h"
#include "slurm/find_command.h"
#include "tasks/accounting/reader.h"
#include "tasks/accounting/report.h"
#include "tasks/accounting/states.h"
#include "tasks/submitted/client.h"

namespace ssi::queue {

namespace {

bool Passes(const accounting::Task& task, const TaskFilter& filter) {
  return (filter.state.empty() || task.state() == filter.state) &&
         (!filter.only_unfinished || !HasEnded(task)) &&
         (filter.text.empty() ||
          fmt::format("{} {} {} {} {}", task.id(), task.state(), task.node(),
                      task.name(), task.cause())
              .contains(filter.text));
}

accounting::PackedBatch WithTasks(const accounting::StoredBatch& stored,
                                  const std::string& id) {
  std::map<std::uint32_t, std::string> by_key;
  ForEachTask(stored, [&](const accounting::Task& task) {
    if (id.empty() || task.id() == id) {
      by_key[task.key()] = task.SerializeAsString();
    }
  });
  accounting::PackedBatch batch;
  batch.summary() = stored.batch;
  for (const auto& [key, bytes] : by_key) {
    if (accounting::Task task; task.ParseFromString(bytes)) {
      batch.Add(task);
    }
  }
  return batch;
}

Result<std::vector<accounting::PackedBatch>> Collect(const std::string& id) {
  std::vector<accounting::PackedBatch> all;
  if (IsJobId(id)) {
    SSI_ASSIGN(const FoundJob found, FindJob(id));
    JobSurvey survey;
    all.push_back(DescribeJob(found, survey));
    return all;
  }
  const auto batches = accounting::ListBatches();
  for (const auto& stored : batches | std::views::reverse) {
    all.push_back(WithTasks(stored, id));
    if (!id.empty() && all.back().size() > 0) {
      return std::vector{all.back()};
    }
  }
  if (!id.empty()) {
    return Fail(ErrorCode::kInvalid, "there is no task {} (see ssictl tasks)",
                id);
  }
  std::ranges::move(DescribeAllJobs(true), std::back_inserter(all));
  std::ranges::stable_sort(all, {}, [](const accounting::PackedBatch& one) {
    return one.summary().started_at();
  });
  return all;
}

std::size_t Urgency(const accounting::Task& task) {
  return GetState(task) == accounting::TaskState::kRunning ||
                 GetState(task) == accounting::TaskState::kSaved
             ? 0
         : GetState(task) == accounting::TaskState::kFailed ? 1
                                                            : 2;
}

bool IsProcessOfSsi(std::uint32_t pid) {
  wire::Request request;
  request.mutable_why()->set_pid(static_cast<std::int32_t>(pid));
  return AskDaemon(ControlSocketPaths(), request).has_value();
}

double TimeOfNews(const accounting::Batch& batch) {
  return GetState(batch) == accounting::BatchState::kActive
             ? batch.started_at()
             : batch.updated_at();
}

}  // namespace

// Slurm's ids overlap with pids, and a process that ssi knows keeps its number.
bool IsJobId(const std::string& id) {
  const JobName name = JobName::Parse(id).value_or(JobName());
  return id.starts_with(kJobPrefix) || IsOwnId(name.id) ||
         (name.id != 0 && (name.index || (JobRecord::Find(name.id) &&
                                          !IsProcessOfSsi(name.id))));
}

Result<std::vector<accounting::PackedBatch>> ListTasks(
    const TaskFilter& filter) {
  SSI_ASSIGN(auto all, Collect(filter.id));
  std::array<std::size_t, 3> places{};  // by urgency
  for (const accounting::PackedBatch& batch : all) {
    batch.ForEach([&](const accounting::Task& task) {
      places.at(Urgency(task)) += Passes(task, filter) ? 1U : 0U;
    });
  }
  for (std::size_t left = filter.limit; std::size_t& count : places) {
    count = std::min(count, left);
    left -= count;
  }
  for (accounting::PackedBatch& batch : all | std::views::reverse) {
    batch.KeepIf([&](const accounting::Task& task) {
      std::size_t& left = places.at(Urgency(task));
      const bool is_kept = left > 0 && Passes(task, filter);
      left -= is_kept ? 1 : 0;
      return is_kept;
    });
  }
  return all;
}

WorkStatus DescribeWork() {
  accounting::Batches all;
  for (const auto& stored : accounting::ListBatches()) {
    *all.add_batches() = stored.batch;
  }
  const auto jobs = DescribeAllJobs(false);
  for (const accounting::PackedBatch& job : jobs) {
    *all.add_batches() = job.summary();
  }
  // The last ones are shown, so a long job must come by the time of its end.
  std::stable_sort(all.mutable_batches()->pointer_begin(),
                   all.mutable_batches()->pointer_end(),
                   [](const auto* one, const auto* other) {
                     return TimeOfNews(*one) < TimeOfNews(*other);
                   });
  return {accounting::StatusText(all, InSeconds(SystemClock().Real())),
          !jobs.empty(),
          !slurm::FindSlurmCommand("sbatch", ValueIn(OwnEnvironment(), "PATH"))
               .empty()};
}

}  // namespace ssi::queue
