#include "tasks/accounting/reader.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>

#include <google/protobuf/io/zero_copy_stream_impl.h>
#include <google/protobuf/util/delimited_message_util.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "tasks/accounting/files.h"
#include "tasks/accounting/states.h"

namespace ssi::accounting {

namespace {

bool IsOwnerGone(const Batch& batch) {
  constexpr double kSilenceSeconds = 600;
  return batch.pid() > 0 &&
         ((batch.host() == HostName() && ::kill(batch.pid(), 0) != 0) ||
          InSeconds(SystemClock().Real()) - batch.updated_at() >
              kSilenceSeconds);
}

}  // namespace

std::optional<StoredBatch> ReadSummary(const std::string& path) {
  StoredBatch stored{path, {}};
  Batch& batch = stored.batch;
  if (!batch.ParseFromString(ReadFile(path + kSummaryFile).value_or("")) ||
      batch.state().empty()) {
    return std::nullopt;
  }
  if (GetState(batch) == BatchState::kActive && IsOwnerGone(batch)) {
    PutState(batch, BatchState::kStopped);
    batch.clear_waits_for();
  }
  if (GetState(batch) == BatchState::kStopped) {
    Counts& counts = *batch.mutable_counts();
    counts.set_stopped(counts.running() + counts.waiting());
    counts.clear_running();
    counts.clear_waiting();
  }
  return stored;
}

void ForEachTask(const StoredBatch& stored,
                 const std::function<void(Task)>& visit) {
  const auto show = [&](Task task) {
    if (GetState(stored.batch) == BatchState::kStopped &&
        GetState(task) == TaskState::kWaiting) {
      PutState(task, TaskState::kStopped);
      task.set_cause("its batch was stopped");
    }
    visit(std::move(task));
  };
  // The writer appends an ended task before it removes that from `live`.
  Batch live;
  (void)live.ParseFromString(ReadFile(stored.path + kLiveFile).value_or(""));
  std::ifstream file(stored.path + kTasksFile);
  google::protobuf::io::IstreamInputStream stream(&file);
  for (Task task; google::protobuf::util::ParseDelimitedFromZeroCopyStream(
           &task, &stream, nullptr);
       task.Clear()) {
    show(task);
  }
  const double now = InSeconds(SystemClock().Real());
  for (Task task : live.tasks()) {
    if (GetState(task) == TaskState::kRunning &&
        GetState(stored.batch) == BatchState::kActive) {
      task.set_run_seconds(task.run_seconds() +
                           std::max(0.0, now - task.as_of()));
    } else if (GetState(task) == TaskState::kRunning) {
      PutState(task, TaskState::kStopped);
      task.set_cause(task.node().empty()
                         ? "its ssirun is gone"
                         : "its ssirun is gone; a direct task may still run");
    }
    show(std::move(task));
  }
}

std::vector<StoredBatch> ListBatches() {
  std::vector<StoredBatch> batches;
  for (const std::string& state : AllStateDirs()) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(BatchesDirectory(state), error),
         end;
         !error && at != end; at.increment(error)) {
      if (auto stored = ReadSummary(at->path())) {
        batches.push_back(*std::move(stored));
      }
    }
  }
  std::ranges::sort(batches, {}, [](const StoredBatch& one) {
    return one.batch.started_at();
  });
  return batches;
}

void ForgetOldBatches() {
  constexpr int kRemembered = 20;
  auto batches = ListBatches();
  std::ranges::sort(batches, std::greater(), [](const StoredBatch& one) {
    return one.batch.updated_at();
  });
  std::map<std::string, int> seen;
  for (const auto& [path, batch] : batches) {
    std::error_code error;
    if (GetState(batch) != BatchState::kActive &&
        ++seen[batch.state()] > kRemembered) {
      std::filesystem::remove_all(path, error);
    }
  }
}

}  // namespace ssi::accounting
