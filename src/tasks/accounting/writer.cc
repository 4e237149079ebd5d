#include "tasks/accounting/writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/delimited_message_util.h>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "tasks/accounting/files.h"

namespace ssi::accounting {

namespace {

// Shows readers on other hosts that the batch lives.
constexpr double kRefreshSeconds = 240;

// Without a sync, which the records are not worth.
Status ReplaceRecord(const std::string& path, const Batch& batch) {
  const std::string draft = path + ".new";
  const std::string bytes = batch.SerializeAsString();
  SSI_ASSIGN(UniqueFd file, Open(draft, O_WRONLY | O_CREAT | O_TRUNC, 0600));
  SSI_TRY(WriteAll(file.get(), bytes.data(), bytes.size()));
  file.Reset();
  return std::rename(draft.c_str(), path.c_str()) == 0
             ? Status()
             : FailErrno(errno, "rename {}", draft);
}

}  // namespace

void Writer::Add(const Task& task) {
  google::protobuf::io::StringOutputStream stream(&buffer_);
  google::protobuf::util::SerializeDelimitedToZeroCopyStream(task, &stream);
}

void Writer::Write(Batch batch) {
  const double now = InSeconds(SystemClock().Real());
  const std::size_t hash = std::hash<std::string>()(batch.SerializeAsString());
  if (buffer_.empty() && hash == written_hash_ &&
      (batch.pid() == 0 || now < written_at_ + kRefreshSeconds)) {
    return;
  }
  if (const std::string bytes = std::exchange(buffer_, {}); !bytes.empty()) {
    if (const auto file = Open(directory_ + kTasksFile,
                               O_WRONLY | O_CREAT | O_APPEND, 0600)) {
      const off_t end = ::lseek(file->get(), 0, SEEK_END);
      if (!WriteAll(file->get(), bytes.data(), bytes.size())) {
        (void)!::ftruncate(file->get(), end);
      }
    }
  }
  Batch live;
  live.mutable_tasks()->Swap(batch.mutable_tasks());
  if (live.tasks().empty() || !ReplaceRecord(directory_ + kLiveFile, live)) {
    ::unlink((directory_ + kLiveFile).c_str());
  }
  batch.set_updated_at(written_at_ = now);
  written_hash_ = ReplaceRecord(directory_ + kSummaryFile, batch) ? hash : 0;
}

std::uint32_t CountTasks(const Batch& batch, TaskState state) {
  return static_cast<std::uint32_t>(
      std::ranges::count(batch.tasks(), state, GetState<Task>));
}

void AddEvent(Task& task, const std::string& kind, const std::string& node,
              double time) {
  constexpr int kMaxEvents = 60;
  auto& events = *task.mutable_events();
  if (events.size() == kMaxEvents) {
    const auto middle = events.begin() + kMaxEvents / 2;
    const auto checkpoint =
        std::ranges::find(events.begin(), middle, "checkpoint", &Event::kind);
    events.erase(checkpoint == middle ? events.begin() : checkpoint);
  }
  Event& event = *events.Add();
  event.set_kind(kind);
  event.set_node(node);
  event.set_time(time);
  std::stable_sort(events.pointer_begin(), events.pointer_end(),
                   [](const Event* one, const Event* other) {
                     return one->time() < other->time();
                   });
}

double UnsavedSince(const Task& task) {
  double since = task.checkpointed_at();
  for (const Event& event : task.events()) {
    since = std::max(since, event.kind() == "started" ? event.time() : 0);
  }
  return since > 0 ? since : task.as_of() - task.run_seconds();
}

void WarnOfFailingSaves(const Task& task, Batch& batch) {
  if (!task.save_failure().empty()) {
    batch.set_warning("its saves keep failing: " + task.save_failure());
  }
}

}  // namespace ssi::accounting
