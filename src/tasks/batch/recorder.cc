#include "tasks/batch/recorder.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/paths.h"
#include "base/shell_quote.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "tasks/accounting/files.h"
#include "tasks/accounting/reader.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/batch/outcome.h"
#include "tasks/batch/script.h"
#include "tasks/batch/status_line.h"

namespace ssi::batch {

namespace {

// Later lines are recorded only if they fail: a million must not fill a home.
constexpr std::uint32_t kRecordedLines = 10'000;
// make and xargs start a hundred short commands a second.
constexpr double kShortestRecordedCommand = 10;
constexpr Nanos kRecordInterval = std::chrono::milliseconds(900);

accounting::Task RecordOf(const Task& task, accounting::TaskState state) {
  accounting::Task record;
  record.set_key(static_cast<std::uint32_t>(task.id));
  record.set_line(static_cast<std::uint32_t>(task.line_number));
  record.set_name(ValidUtf8(Shortened(task.line)));
  PutState(record, state);
  record.set_starts(task.attempt);
  return record;
}

accounting::Batch RecordOf(const Options& options) {
  std::error_code error;
  const std::string directory = std::filesystem::current_path(error);
  accounting::Batch batch;
  batch.set_name(ValidUtf8(options.command.empty()
                               ? options.file
                               : Shortened(LineOfCommand(options.command))));
  batch.set_directory(ValidUtf8(directory));
  batch.set_started_at(InSeconds(SystemClock().Real()));
  batch.set_host(HostName());
  batch.set_pid(::getpid());
  if (batch.name() != "-") {
    batch.set_resume_command(ValidUtf8(fmt::format(
        "cd {} && {}", ShellQuote(directory), options.resume_command)));
  }
  return batch;
}

// Each run of the same lines has the same directory.
std::string RecordPathOf(const Options& options,
                         const accounting::Batch& batch) {
  const std::string key = fmt::format(
      "{}\n{}\n{}\n{}", batch.directory(), options.file, options.failed,
      batch.name() == "-" && options.failed.empty()
          ? std::to_string(RandomId())
          : LineOfCommand(options.command));
  return fmt::format(
      "{}/{:016x}",
      accounting::BatchesDirectory(UseStateDir().value_or("/nonexistent")),
      HashOfText(key));
}

}  // namespace

Recorder::Recorder(const Options& options, const Queue& queue)
    : options_(options),
      queue_(queue),
      batch_(RecordOf(options)),
      path_(RecordPathOf(options, batch_)),
      writer_(path_) {}

void Recorder::OnTaken(const Task& task) {
  accounting::Task& record = live_[task.id] =
      RecordOf(task, accounting::TaskState::kRunning);
  record.set_starts(task.attempt + 1);
  record.set_as_of(InSeconds(SystemClock().Real()));
}

void Recorder::Add(const accounting::Task& task) {
  if ((++added_[GetState(task)] <= kRecordedLines &&
       GetState(task) != accounting::TaskState::kDone) ||
      task.key() <= kRecordedLines) {
    writer_.Add(task);
  }
}

void Recorder::Describe(accounting::Task& record, Executor& executor) const {
  executor.DescribeTask(queue_.SerialOf(record.key()), record);
  if (queue_.IsCancelled(record.key())) {
    record.set_cause("it is being cancelled");
  }
}

void Recorder::OnEnded(const Task& task, const TaskResult& result,
                       bool will_retry, Executor& executor) {
  auto taken = live_.extract(task.id);
  accounting::Task record =
      taken ? std::move(taken.mapped())
            : RecordOf(task, accounting::TaskState::kWaiting);
  Describe(record, executor);
  DescribeResult(result, record);
  if (will_retry) {
    PutState(record, accounting::TaskState::kWaiting);
  }
  Add(record);
}

void Recorder::Open(Executor& executor) {
  (void)MakeMissingDirectories(path_);
  if (!options_.resume) {
    ::unlink((path_ + accounting::kTasksFile).c_str());
  }
  accounting::ForgetOldBatches();
  queue_.ForEachUndone([&](const Task& task, Queue::State state) {
    if (task.id <= kRecordedLines &&
        (state == Queue::State::kWaiting || state == Queue::State::kNotRun)) {
      accounting::Task record = RecordOf(task, accounting::TaskState::kWaiting);
      Describe(record, executor);
      writer_.Add(record);
    }
  });
}

void Recorder::Write(const Counts& counts, Executor& executor, bool is_final) {
  const Nanos now = SystemClock().Real();
  const std::uint32_t saved = added_[accounting::TaskState::kSaved];
  const bool is_short =
      !options_.command.empty() && !options_.resume && saved == 0 &&
      InSeconds(now) - batch_.started_at() < kShortestRecordedCommand;
  if (is_short ||
      (!is_final && written_at_ && now - *written_at_ < kRecordInterval)) {
    return;
  }
  if (!std::exchange(written_at_, now)) {
    Open(executor);
  }
  accounting::Batch batch = batch_;
  for (const auto& [id, record] : live_) {
    accounting::Task& task = *batch.add_tasks() = record;
    Describe(task, executor);
    accounting::WarnOfFailingSaves(task, batch);
  }
  // The queue takes a line that was stopped for a failed one.
  const std::size_t stopped = std::min<std::size_t>(
      counts.failed, saved + added_[accounting::TaskState::kStopped]);
  accounting::Counts& shown = *batch.mutable_counts();
  shown.set_done(static_cast<std::uint32_t>(counts.done));
  shown.set_failed(static_cast<std::uint32_t>(counts.failed - stopped));
  shown.set_cancelled(static_cast<std::uint32_t>(counts.cancelled));
  shown.set_running(CountTasks(batch, accounting::TaskState::kRunning));
  shown.set_saved(CountTasks(batch, accounting::TaskState::kSaved) + saved);
  const std::size_t unfinished =
      counts.all() - shown.done() - shown.failed() - shown.cancelled();
  shown.set_waiting(static_cast<std::uint32_t>(
      unfinished -
      std::min<std::size_t>(unfinished, shown.running() + shown.saved())));
  PutState(batch, !is_final        ? accounting::BatchState::kActive
                  : unfinished > 0 ? accounting::BatchState::kStopped
                                   : accounting::BatchState::kEnded);
  writer_.Write(std::move(batch));
}

}  // namespace ssi::batch
