#include "tasks/queue/client.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "base/paths.h"
#include "base/spawn.h"
#include "node/control/control_client.h"
#include "node/up/pool_setup.h"
#include "process/owner_lease.h"
#include "tasks/accounting/states.h"
#include "tasks/named_paths.h"
#include "tasks/queue/queued_job.h"

namespace ssi::queue {

Result<FoundJob> FindJob(const std::string& text) {
  const auto name = JobName::Parse(text).value_or(JobName());
  for (const Store& store : Store::All()) {
    auto job = store.ReadJob(name.id);
    if (!job && job.error().sys_errno == ENOENT) {
      const auto ids = store.Ids(Store::kAll);
      const auto later = ids.upper_bound(name.id);
      if (later == ids.begin()) {
        continue;
      }
      job = store.ReadJob(*std::prev(later));
    }
    if (!job) {
      return std::unexpected(job.error());
    }
    SSI_ASSIGN(const JobArray array, JobArray::Parse(job->array()));
    const std::size_t position = name.id - job->id();
    if (position == 0 && (!name.index || (!job->array().empty() &&
                                          array.PositionOf(*name.index)))) {
      return FoundJob{store, *job, name};
    }
    if (position < array.indexes.size() && !name.index) {
      return FoundJob{store, *job, {job->id(), array.indexes[position]}};
    }
  }
  return Fail(ErrorCode::kInvalid, "there is no job {} (see ssictl tasks)",
              text);
}

std::vector<accounting::StoredBatch> ListJobs(const Store& store) {
  std::vector<accounting::StoredBatch> jobs;
  for (const std::uint32_t id : store.Ids(Store::kAll)) {
    if (auto job = accounting::ReadSummary(store.Directory(id))) {
      jobs.push_back(*std::move(job));
    }
  }
  return jobs;
}

// The journal decides what has ended, since the records are not synced.
accounting::Batch DescribeJob(const FoundJob& found) {
  const std::string directory = found.store.Directory(found.job.id());
  tasks::RefreshPath(directory);
  const auto stored = accounting::ReadSummary(directory).value_or(
      accounting::StoredBatch{directory, {}});
  const auto job = QueuedJob::Load(found.store, found.job.id());
  accounting::Batch batch = stored.batch;
  if (!job) {
    PutState(batch, accounting::BatchState::kBlocked);
    batch.set_waits_for(job.error().message);
    return batch;
  }
  const auto positions = (*job)->PositionsOf(found.name);
  for (const std::size_t position : positions) {
    *batch.add_tasks() = (*job)->RecordOf(position);
  }
  ForEachTask(stored, [&](accounting::Task task) {
    if (const std::size_t at = task.key() - 1 - positions.front();
        at < positions.size()) {
      accounting::Task& shown = *batch.mutable_tasks(static_cast<int>(at));
      const std::string state = (*job)->RecordOf(task.key() - 1).state();
      if (task.state() == state ||
          (GetState(stored.batch) == accounting::BatchState::kActive &&
           (GetState(task) == accounting::TaskState::kRunning ||
            GetState(task) == accounting::TaskState::kSaved))) {
        shown = std::move(task);
      }
    }
  });
  for (accounting::Task& task : *batch.mutable_tasks()) {
    if (GetState(task) == accounting::TaskState::kWaiting) {
      task.set_cause(batch.waits_for());
    }
  }
  return batch;
}

Result<std::string> EnsureServed(const Store& store) {
  std::string owner = OwnerLease::Peek(store.Lease());
  // A task's own worker takes over if need be.
  if (!owner.empty() || !store.HasWork() ||
      std::getenv("SSI_TASK") != nullptr) {
    return owner;
  }
  SSI_ASSIGN(const UniqueFd null, Open("/dev/null", O_RDWR));
  if (store.IsHandedOver()) {
    SSI_TRY(Spawn(
        {ProgramDirectory() + "/ssictl", "queue", "--hand-over", store.path()},
        {.streams = {null.get(), null.get(), null.get()},
         .own_session = true}));
    return "";
  }
  up::Report quiet(false, null.get());
  SSI_TRY(up::EnsurePoolHome({}, quiet));
  wire::Request request;
  request.mutable_workers()->set_action(wire::WorkersRequest::SERVE_QUEUE);
  request.mutable_workers()->set_settings(store.path());
  if (const auto asked = AskDaemon(ControlSocketPaths(), request); !asked) {
    return std::unexpected(
        asked.error().WithContext("this node's ssid does not serve the queue "
                                  "(upgrade it with `ssictl up`)"));
  }
  return "";
}

Result<bool> SendRequest(const Store& store, const std::string& text) {
  constexpr int kLooks = 600;
  constexpr int kLooksPerOwnerCheck = 200;
  SSI_ASSIGN(const std::string path, store.AddRequest(text));
  for (int look = 0; look < kLooks; ++look) {
    SSI_TRY(look % kLooksPerOwnerCheck == 0 ? EnsureServed(store) : "");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    if (std::ranges::count(store.Requests(), path) == 0) {
      return true;
    }
  }
  return false;
}

bool IsSettled(const accounting::Batch& job) {
  return GetState(job) == accounting::BatchState::kBlocked ||
         std::ranges::all_of(job.tasks(), [](const accounting::Task& task) {
           return GetState(task) == accounting::TaskState::kDone ||
                  GetState(task) == accounting::TaskState::kFailed ||
                  GetState(task) == accounting::TaskState::kCancelled;
         });
}

int ExitStatusOf(const accounting::Batch& job) {
  int highest = job.tasks().empty() ? 1 : 0;
  for (const accounting::Task& task : job.tasks()) {
    if (GetState(task) != accounting::TaskState::kDone) {
      // In the records of release 0.8, only the cause tells.
      const bool exited =
          task.has_exited() ? task.exited() : task.cause().starts_with("exit ");
      highest = std::max({highest, 1, exited ? task.exit_status() : 0});
    }
  }
  return highest;
}

accounting::Batch AwaitJob(const FoundJob& found) {
  const SystemClock clock;
  const Nanos began = clock.Monotonic();
  for (Nanos next_owner_check = began;;) {
    const Nanos now = clock.Monotonic();
    const std::string directory = found.store.Directory(found.job.id());
    tasks::RefreshPath(directory);
    // The summary is cheaper than a large array.
    if (const auto summary = accounting::ReadSummary(directory);
        found.name.index || !summary ||
        GetState(summary->batch) != accounting::BatchState::kActive) {
      if (accounting::Batch job = DescribeJob(found); IsSettled(job)) {
        tasks::RefreshPath(found.job.directory());
        return job;
      }
    }
    if (now >= next_owner_check) {
      next_owner_check =
          now + std::chrono::minutes(found.store.IsHandedOver() ? 30 : 1);
      (void)(found.store.IsHandedOver() && now - began < std::chrono::minutes(1)
                 ? ""
                 : EnsureServed(found.store));
    }
    std::this_thread::sleep_for(
        std::clamp<Nanos>((now - began) / 20, std::chrono::milliseconds(100),
                          std::chrono::seconds(10)));
  }
}

}  // namespace ssi::queue
