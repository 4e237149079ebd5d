#include "tasks/batch/journal/journal.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "base/worker_threads.h"

namespace ssi::batch {

namespace {

void RemoveFiles(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    (void)std::remove(path.c_str());
  }
}

}  // namespace

Journal::Journal(FoundJournal& found, const std::string& list,
                 std::vector<int> outputs, Warn warn)
    : file_(std::move(found.file)),
      outputs_(std::move(outputs)),
      warn_(std::move(warn)),
      run_(found.history.runs() + 1),
      lines_(found.history.lines()),
      results_(found.history.results()),
      names_directory_(!found.history.run_directory().empty()) {
  if (!file_) {
    return;
  }
  file_->SurviveLostLock();
  Append("begin " + ListName(*file_, list));
  Append("boot " + BootOfJournal());
  if (!Flush() && run_ == 1) {
    Remove();
  }
}

void Journal::Append(std::string_view record) {
  if (!file_) {
    return;
  }
  file_->Append(record);
  dirty_ = true;
  // A task file is recorded in one go, with no tick in between.
  if (file_->NeedsSync()) {
    AwaitSync();
    (void)file_->Sync();  // the next Flush() reports a failure
  }
}

std::uint64_t Journal::AddLine(const std::string& text) {
  Append(fmt::format("line {} {}", ++lines_, text));
  return lines_;
}

void Journal::AddAgain(std::uint64_t id) {
  Append(fmt::format("again {}", id));
}

void Journal::AddBarrier(Barrier barrier) {
  Append("barrier " + BarrierText(barrier));
}

void Journal::AddEndOfInput() {
  Append("complete");
}

void Journal::AddRunDirectory(const std::string& path) {
  Append("directory " + path);
  names_directory_ = !path.empty();
}

void Journal::AddCheckpointState(std::uint64_t id, CheckpointState state) {
  Append(CheckpointStates::RecordOf(id, state));
}

void Journal::AddResult(const Task& task, Verdict verdict,
                        const std::string& row) {
  constexpr std::array kNames = {"done", "printed", "failed", "retry"};
  Append(fmt::format("{} {} {}{}{}", kNames.at(std::to_underlying(verdict)),
                     task.id, task.attempt, row.empty() ? "" : " ", row));
  ++results_;
}

void Journal::AddOutput(int fd) {
  if (!std::ranges::contains(outputs_, fd)) {
    AwaitSync();
    outputs_.push_back(fd);
  }
}

void Journal::RemoveLater(const std::string& path) {
  to_remove_.push_back(path);
  dirty_ = true;
}

bool Journal::Flush() {
  const Status written = file_ ? file_->Flush() : Status();
  if (!written && warn_) {
    std::exchange(warn_, nullptr)(
        fmt::format("cannot write the journal {}: {}; --resume would repeat "
                    "the lines that end from now on",
                    file_->path(), written.error().message));
  }
  return written.has_value();
}

void Journal::Commit(std::uint64_t results,
                     const std::vector<std::string>& files) {
  if (file_ && results > synced_results_ &&
      std::ranges::all_of(outputs_, [](int fd) {
        return ::fdatasync(fd) == 0 || errno == EINVAL;
      })) {
    file_->Append(fmt::format("synced {}", results));
    synced_results_ = results;
  }
  if (!file_ || (file_->Sync() && synced_results_ == results)) {
    RemoveFiles(files);
  }
}

void Journal::AwaitSync() {
  if (syncer_.joinable()) {
    syncer_.join();
  }
}

void Journal::SyncInBackground() {
  if (!dirty_ || syncing_) {
    return;
  }
  AwaitSync();
  dirty_ = false;
  syncing_ = true;
  const auto commit = [this, results = results_,
                       files = std::exchange(to_remove_, {})] {
    Commit(results, files);
    syncing_ = false;
  };
  if (auto thread = StartThreadWithSignalsBlocked(commit)) {
    syncer_ = *std::move(thread);
  } else {
    commit();
  }
}

bool Journal::Sync() {
  AwaitSync();
  if (std::exchange(dirty_, false)) {
    Commit(results_, std::exchange(to_remove_, {}));
  }
  return Flush();
}

bool Journal::SkipSync() {
  if (!Flush()) {
    return false;
  }
  RemoveFiles(std::exchange(to_remove_, {}));
  return true;
}

void Journal::End() {
  AwaitSync();
  const std::string record = fmt::format("end {}", run_);
  Append(record);
  // Without it, the lines whose results did not fit would be added to the list.
  if (!Flush() && !names_directory_) {
    file_->ReplaceLast(record);
  }
}

void Journal::Remove() {
  AwaitSync();
  if (file_) {
    ::unlink(file_->path().c_str());
    file_.reset();
  }
}

}  // namespace ssi::batch
