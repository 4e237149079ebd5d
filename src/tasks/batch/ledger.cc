#include "tasks/batch/ledger.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <span>

#include <fmt/ranges.h>

#include "tasks/batch/journal/complete_list.h"
#include "tasks/batch/outcome.h"
#include "tasks/batch/script.h"
#include "tasks/batch/status_line.h"

namespace ssi::batch {

namespace {

constexpr std::size_t kMaxLinesListed = 20;  // unrecorded lines to print

bool IsRegularFile(int fd) {
  struct stat info{};
  return ::fstat(fd, &info) == 0 && S_ISREG(info.st_mode);
}

}  // namespace

Ledger::Ledger(const Options& options, Queue& queue, Warn warn, Warn fail)
    : options_(options),
      queue_(queue),
      warn_(std::move(warn)),
      fail_(std::move(fail)) {}

Status Ledger::PrepareTaskFile() {
  const std::string& file = options_.file;
  if (file == "-") {
    return {};
  }
  if (::access(JournalPathFor(file).c_str(), F_OK) == 0 &&
      !LeaseJournalOf(file, /*continues=*/true, leases_)) {
    warn_(file +
          " may not list all unfinished lines: its batch is still running");
    return {};
  }
  SSI_ASSIGN(found_, FindSourceJournal(file, warn_));
  if (!found_.file || found_.history.source().listed_all) {
    return {};
  }
  if (!found_.history.source().read_all) {
    fail_(
        fmt::format("{} may lack lines, because its batch ended before it had "
                    "recorded all its input: repeat that command with --resume",
                    file));
  }
  found_.history = History(ListName(*found_.file, file));  // frees memory
  if (auto completed = CompleteList(*found_.file, file); !completed) {
    return std::unexpected(completed.error().WithContext(
        "cannot add the unfinished lines to " + file));
  }
  warn_(
      fmt::format("the batch that wrote {} was killed; its unfinished lines "
                  "have been added",
                  file));
  return Replay(*found_.file, found_.history);
}

Status Ledger::OpenForLines(bool from_regular_file) {
  std::string list = options_.failed;
  if (list.empty() && from_regular_file && options_.file != "-") {
    list = options_.file + ".failed";
  }
  if (!list.empty()) {
    // First, because closing an empty list removes it.
    SSI_TRY(FailedLines::MayBeFile(list)
                ? LeaseJournalOf(list, options_.resume, leases_)
                : Status());
    SSI_ASSIGN(list_, OpenForUser(list, options_.file));
  }
  for (const std::string& other : {options_.file, list}) {
    std::error_code error;
    if (std::filesystem::equivalent(JobLog::PathIn(options_.joblog), other,
                                    error)) {
      return Fail(ErrorCode::kInvalid,
                  "--joblog would overwrite {}: choose another file", other);
    }
  }
  if (list_.is_file()) {
    SSI_ASSIGN(found_,
               JournalForList(list, options_.resume, std::move(found_), warn_));
  } else if (options_.resume && !found_.file) {
    return Fail(ErrorCode::kInvalid,
                "--resume needs a journal, which is kept beside the list of "
                "failed lines: name a regular file with --failed");
  }
  SSI_TRY(RestoreOutput());
  SSI_TRY(Begin());
  return list_.Clear();
}

Status Ledger::RestoreOutput() {
  if (!found_.file) {
    return {};
  }
  copy_.emplace(found_.file->path(), found_.history);
  auto refill = copy_->Restore(found_.history, options_.resume);
  if (!refill) {
    return std::unexpected(
        refill.error().WithContext("cannot print the earlier results again"));
  }
  if (!refill->restored.empty()) {
    warn_(fmt::format(
        "standard output had lost the results of {} finished line{}, which "
        "have been printed again",
        refill->restored.size(), refill->restored.size() == 1 ? "" : "s"));
  }
  lost_output_ = std::move(refill->lost);
  return {};
}

void Ledger::ReportLostOutput() {
  const std::span numbers(lost_line_numbers_);
  const std::size_t named = std::min(numbers.size(), kMaxLinesListed);
  fail_(fmt::format(
      "standard output has lost the results of line{} {}{}, which had finished "
      "and of which there is no copy: run these again, and append with >> when "
      "you resume",
      numbers.size() == 1 ? "" : "s", fmt::join(numbers.first(named), ", "),
      numbers.size() > named
          ? fmt::format(" and {} more", numbers.size() - named)
          : ""));
  warn_(
      "the results of finished lines are gone from standard output; the "
      "last message names them");
}

Status Ledger::OpenForCommand() {
  std::string line = LineOfCommand(options_.command);
  SSI_ASSIGN(found_, JournalForCommand(line, options_.resume, leases_));
  unleased_journal_ = found_.file ? found_.file->path() : "";
  SSI_TRY(Begin());
  AddTask(std::move(line));
  EndInput();
  return {};
}

Status Ledger::Begin() {
  const History& history = found_.history;
  SSI_ASSIGN(log_, JobLog::Open(options_.joblog,
                                options_.command.empty() ? options_.file : "",
                                options_.resume || history.runs() > 0));
  if (log_.continued()) {
    for (const auto& result : history.unsynced()) {
      SSI_TRY(log_.Add(result.row));
    }
  }
  earlier_lines_ = history.lines();
  run_directory_ = LiveRunDirectory(history);
  checkpoints_ = history.checkpoints();
  prints_to_file_ = IsRegularFile(1) || IsRegularFile(2);
  std::vector<int> outputs = {1, 2, log_.file().get()};
  std::erase_if(outputs, [](int fd) { return !IsRegularFile(fd); });
  journal_.emplace(found_, list_.path(), std::move(outputs),
                   options_.command.empty() ? warn_ : nullptr);
  return {};
}

void Ledger::WarnAt(std::uint64_t line_number, const std::string& warning) {
  if (const auto text = warnings_.Admit(warning)) {
    warn_(fmt::format("{}: line {}: {}",
                      options_.file == "-" ? "standard input" : options_.file,
                      line_number, *text));
  }
}

void Ledger::AddLine(const std::string& line) {
  ++line_number_;
  if (const Status expanded = expander_.Expand(
          line, std::bind_front(&Ledger::AddExpandedLine, this));
      !expanded) {
    fail_(expanded.error().WithContext(options_.file).message);
    GiveUp();  // later lines may need its results
  }
}

void Ledger::AddExpandedLine(std::string line) {
  if (const Barrier barrier = BarrierOf(line); barrier != Barrier::kNone) {
    queue_.AddBarrier(barrier, line_number_);
    journal_->AddBarrier(barrier);
    latest_run_before_barrier_ = latest_run_;
    return;
  }
  if (const auto warning = WarningFor(line)) {
    WarnAt(line_number_, *warning);
  }
  if (!IsBlankOrComment(line)) {
    AddTask(std::move(line));
  }
}

void Ledger::AddAgain(Task& task, std::uint32_t id) {
  const History& history = found_.history;
  task.id = id;
  task.attempt = history.line(id).attempts;
  journal_->AddAgain(id);
  if (options_.resume && history.line(id).done_in != 0) {
    WarnAt(line_number_,
           "this line runs again, because its result is older than that of a "
           "line before its barrier");
  }
  if (checkpoints_.Of(id) != CheckpointState::kSaved) {
    return;
  }
  if (!options_.direct) {
    WarnAt(line_number_,
           "this line has begun as a direct task, and can go on from its "
           "checkpoint only with --direct");
  } else if (history.saved_in(id) < latest_run_before_barrier_) {
    queue_.MarkBegunTooEarly(id);
  }
}

void Ledger::AddTask(std::string line) {
  Task task{.line_number = line_number_, .line = std::move(line)};
  const auto id = found_.history.Match(task.line);
  if (const std::uint32_t done_in = id ? found_.history.line(*id).done_in : 0;
      options_.resume && done_in != 0 &&
      done_in >= latest_run_before_barrier_) {
    ++skipped_;
    latest_run_ = std::max(latest_run_, done_in);
    if (id && lost_output_.contains(*id)) {
      lost_line_numbers_.push_back(line_number_);
    }
    return;
  }
  latest_run_ = found_.history.runs() + 1;
  if (id) {
    AddAgain(task, *id);
  } else {
    task.id = journal_->AddLine(task.line);
  }
  queue_.Add(task);
  if (queue_.given_up()) {
    List(task);
    ReportNotRun(task);
  }
  PassBarriers();
}

void Ledger::EndInput() {
  queue_.Complete();
  journal_->AddEndOfInput();
  journal_->Flush();
  found_ = {};
  if (skipped_ > 0) {
    warn_(fmt::format("{} of {} already done", skipped_, counts().all()));
  }
  if (!lost_line_numbers_.empty()) {
    ReportLostOutput();
  }
}

void Ledger::PassBarriers() {
  while (const auto stage = queue_.PassBarrier()) {
    if (!queue_.LacksEarlierResults()) {
      continue;
    }
    if (stage->barrier == Barrier::kCheck) {
      warn_(
          fmt::format("the batch stops at the barrier in line {}, because a "
                      "line before it has failed",
                      stage->line_number));
      GiveUp();
    } else {
      WarnAt(stage->line_number,
             "a line before this barrier has failed; the later lines run "
             "without its results, and will be repeated with it "
             "(`#DISBATCH BARRIER CHECK` would stop here)");
    }
  }
}

bool Ledger::WillRetry(std::uint64_t id, const TaskResult& result) const {
  return !Succeeded(result) && !queue_.given_up() && !WasCancelled(result) &&
         queue_.RetriesOf(id) < options_.retries;
}

std::string Ledger::MessageFor(const Task& task,
                               const TaskResult& result) const {
  const bool is_single = !options_.command.empty();
  const bool retry = WillRetry(task.id, result);
  const bool own_status =
      !result.error.empty() ||
      result.outcome == TaskResult::Outcome::kTimedOut ||
      result.outcome == TaskResult::Outcome::kCancelledAlone;
  if (Succeeded(result) || (is_single && !retry && !own_status)) {
    return "";
  }
  std::string text = OutcomeText(result);
  // The node matters where the next attempt may fare better on another.
  if (!result.node.empty() && result.outcome != TaskResult::Outcome::kError &&
      (options_.retries > 0 || !result.error.empty())) {
    text = fmt::format("on {}: {}", result.node, text);
  }
  if (retry) {
    text += "; " + RetryText(queue_.RetriesOf(task.id) + 1, options_.retries);
  }
  return is_single ? text : text + ": " + Shortened(task.line);
}

void Ledger::OnPrinted(std::uint64_t id, std::string_view text) {
  if (copy_) {
    copy_->Add(id, queue_.AttemptOf(id), text);
  }
}

void Ledger::HaltIfDue() {
  const Counts now = queue_.counts();
  if (options_.halt > 0 && now.failed >= options_.halt && !queue_.given_up()) {
    warn_(fmt::format(
        "no more lines are started, because {} failed (--halt)",
        now.failed == 1 ? "1 has" : fmt::format("{} have", now.failed)));
    GiveUp();
  }
}

void Ledger::Record(const Task& task, const TaskResult& result,
                    std::uint64_t printed) {
  using enum Journal::Verdict;
  const bool succeeded = Succeeded(result);
  const bool retries = WillRetry(task.id, result);
  const Queue::State state =
      succeeded ? queue_.StateAfterSuccess(task.id)
      : result.outcome == TaskResult::Outcome::kCancelledAlone
          ? Queue::State::kCancelled
          : Queue::State::kFailed;
  Journal::Verdict verdict = succeeded || retries ? kRetry : kFailed;
  if (state == Queue::State::kDone) {
    verdict =
        prints_to_file_ && (printed > 0 || !options_.group) ? kPrinted : kDone;
  }
  const bool logged = log_.file().valid() && !retries && !WasCancelled(result);
  const std::string row = logged ? JobLogRow(task, result, printed) : "";
  if (copy_ && succeeded && !options_.group) {
    copy_->AddUncopied(task.id, task.attempt);
  }
  if (copy_ && copy_->fd() >= 0) {
    copy_->Flush();
    journal_->AddOutput(copy_->fd());
  }
  journal_->AddResult(task, verdict, row);
  journal_->Flush();
  if (auto added = log_.Add(row); !added) {
    fail_(added.error().message);
  }
  for (const StoredOutput& stored : result.output) {
    if (!stored.path.empty()) {
      journal_->RemoveLater(stored.path);
    }
  }
  if (retries) {
    queue_.Retry(task.id, SystemClock().Boot());
    return;
  }
  queue_.Settle(task.id, state);
  if (queue_.given_up()) {
    listing_.needs_rewrite |= succeeded;
  } else if (state == Queue::State::kWaiting) {
    WarnAt(task.line_number,
           "this line runs again, because it had begun without the results of "
           "a line before its barrier");
  } else if (state != Queue::State::kDone) {
    List(task);
    HaltIfDue();
  }
  PassBarriers();
}

void Ledger::List(const Task& task) {
  const std::size_t stage = queue_.StageOf(task.id);
  const Status added = list_.Add(
      task.line, listing_.lines == 0
                     ? Barrier::kNone
                     : queue_.BarrierBetween(listing_.last_stage, stage));
  if (added) {
    ++listing_.lines;
    listing_.needs_rewrite |= stage < std::exchange(listing_.last_stage, stage);
  } else if (++listing_.lost <= kMaxLinesListed) {
    fail_(added.error().WithContext(list_.path()).message);
    warn_(fmt::format("not in {}: {}", list_.path(), Shortened(task.line)));
  }
}

void Ledger::ReportNotRun(const Task& task) {
  if (list_.path().empty() && options_.command.empty() &&
      ++reported_not_run_ <= kMaxLinesListed) {
    warn_("not run: " + Shortened(task.line));
  }
}

void Ledger::GiveUp() {
  if (queue_.given_up()) {
    return;
  }
  queue_.ForEachUndone([this](const Task& task, Queue::State state) {
    if (state != Queue::State::kFailed && state != Queue::State::kCancelled &&
        state != Queue::State::kStale) {
      List(task);
    }
    if (state == Queue::State::kWaiting) {
      ReportNotRun(task);
    }
  });
  queue_.GiveUp();
}

// make and xargs start a hundred short commands a second.
bool Ledger::IsWorthSyncing() const {
  return options_.command.empty() ||
         SystemClock().Boot() - began_ >= std::chrono::seconds(1);
}

bool Ledger::Sync() {
  return IsWorthSyncing() ? journal_->Sync() : journal_->SkipSync();
}

void Ledger::Tick() {
  if (IsWorthSyncing()) {
    journal_->SyncInBackground();
    if (!unleased_journal_.empty()) {
      (void)leases_.Acquire(std::exchange(unleased_journal_, {}));
    }
  }
}

void Ledger::SetRunDirectory(const std::string& path) {
  run_directory_ = path;
  journal_->AddRunDirectory(path);
  // A directory that is gone counts as none, so clearing needs no sync.
  if (path.empty()) {
    journal_->Flush();
  } else {
    Sync();
  }
}

void Ledger::SetCheckpointState(std::uint64_t id, CheckpointState state) {
  checkpoints_.Set(id, state);
  journal_->AddCheckpointState(id, state);
  journal_->Flush();
}

bool Ledger::Finish() {
  if (listing_.needs_rewrite && list_.is_file() && list_.Clear()) {
    listing_ = {};
    queue_.ForEachUndone(
        [this](const Task& task, Queue::State) { List(task); });
  }
  if (listing_.lost == 0 && (listing_.lines == 0 || list_.Sync())) {
    journal_->End();
  }
  return Sync();
}

void Ledger::Close() {
  if (!options_.command.empty() && run_directory_.empty() &&
      checkpoints_.empty()) {
    journal_->Remove();
  }
}

Counts Ledger::counts() const {
  Counts all = queue_.counts();
  all.done += skipped_;
  return all;
}

std::string Ledger::ListText() const {
  return FailedFileText(list_.path(), listing_.lines);
}

}  // namespace ssi::batch
