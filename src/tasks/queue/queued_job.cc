#include "tasks/queue/queued_job.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "tasks/accounting/reader.h"
#include "tasks/accounting/states.h"

namespace ssi::queue {

namespace {

// As in the journal and the records, by Elements::State.
constexpr std::array kElementStateNames = {"waiting", "running", "done",
                                           "failed", "cancelled"};
// More than any pool runs at once.
constexpr std::size_t kMostReady = 10'000;

}  // namespace

QueuedJob::QueuedJob(std::string directory, Job job, JobArray array,
                     Dependencies dependencies)
    : directory_(std::move(directory)),
      job_(std::move(job)),
      elements_(std::move(array)),
      dependencies_(std::move(dependencies)),
      writer_(directory_) {}

Result<std::shared_ptr<QueuedJob>> QueuedJob::Load(const Store& store,
                                                   std::uint32_t id) {
  SSI_ASSIGN(Job job, store.ReadJob(id));
  SSI_ASSIGN(JobArray array, JobArray::Parse(job.array()));
  SSI_ASSIGN(Dependencies dependencies, Dependencies::Parse(job.dependency()));
  auto loaded =
      std::make_shared<QueuedJob>(store.Directory(id), std::move(job),
                                  std::move(array), std::move(dependencies));
  // Opening the directory makes NFS forget that the journal was missing.
  (void)Open(loaded->directory_, O_RDONLY | O_DIRECTORY);
  const auto journal =
      batch::JournalFile::Open(loaded->directory_ + "/journal");
  if (!journal && journal.error().sys_errno != ENOENT) {
    return std::unexpected(journal.error());
  }
  if (journal) {
    SSI_TRY((*journal)->Read(std::bind_front(&QueuedJob::Apply, loaded.get())));
    const auto summary = accounting::ReadSummary(loaded->directory_)
                             .value_or(accounting::StoredBatch());
    loaded->messages_.assign(summary.batch.messages().begin(),
                             summary.batch.messages().end());
  }
  return loaded;
}

// ---- the journal ------------------------------------------------------------

bool QueuedJob::Apply(std::string_view record) {
  const std::string_view kind = record.substr(0, record.find(' '));
  const std::string rest(
      record.substr(std::min(kind.size() + 1, record.size())));
  if (kind == "run" || kind == "retry") {
    (kind == "run" ? run_directory_ : retry_mode_) = rest;
    return true;
  }
  if (kind == batch::CheckpointStates::kRecordKind) {
    return checkpoints_.Apply(rest);
  }
  const auto* state = std::ranges::find(kElementStateNames, kind);
  std::size_t position = 0;
  std::uint32_t attempt = 0;
  if (state == kElementStateNames.end() ||
      !(std::istringstream(rest) >> position >> attempt) ||
      position >= elements_.size()) {
    return false;
  }
  elements_.Set(
      position,
      static_cast<Elements::State>(state - kElementStateNames.begin()),
      attempt);
  // Its checkpoints are removed, which only `retry --from-checkpoint` minds.
  if (elements_.StateOf(position) == Elements::State::kCancelled &&
      checkpoints_.Of(position + 1) == batch::CheckpointState::kSaved) {
    checkpoints_.Set(position + 1, batch::CheckpointState::kSetAside);
  }
  return true;
}

void QueuedJob::Commit(const std::string& record) {
  Apply(record);
  unsynced_.push_back(record);
}

Status QueuedJob::OpenJournal() {
  const std::string path = directory_ + "/journal";
  SSI_ASSIGN(journal_, ::access(path.c_str(), F_OK) == 0
                           ? batch::JournalFile::Open(path)
                           : batch::JournalFile::Create(path));
  return journal_->Read([](std::string_view) { return true; });
}

Status QueuedJob::Sync() {
  if (unsynced_.empty()) {
    return {};
  }
  SSI_TRY(journal_ ? Status() : OpenJournal());
  for (const std::string& record : unsynced_) {
    journal_->Append(record);
  }
  SSI_TRY(journal_->Sync());
  unsynced_ = {};
  if (elements_.IsOver()) {
    journal_.reset();
  }
  return {};
}

void QueuedJob::SetRunDirectory(const std::string& path) {
  Commit(fmt::format("run {}", path));
}

void QueuedJob::SetCheckpointState(std::uint64_t task,
                                   batch::CheckpointState state) {
  Commit(batch::CheckpointStates::RecordOf(task, state));
}

// ---- the elements -----------------------------------------------------------

QueuedJob::Positions QueuedJob::PositionsOf(const JobName& name) const {
  if (!name.index) {
    return Positions(0, elements_.size());
  }
  const auto position = elements_.array().PositionOf(*name.index);
  return position ? Positions(*position, *position + 1) : Positions();
}

void QueuedJob::Review(const Dependencies::Facts& facts) {
  using enum Dependencies::Verdict;
  const JobArray& array = elements_.array();
  const std::size_t room = std::min<std::size_t>(
      kMostReady,
      array.limit -
          std::min(array.limit, elements_.Count(Elements::State::kTaken)));
  const bool is_per_element = dependencies_.IsPerElement();
  verdict_ = is_per_element ? kBlocked : dependencies_.Judge(0, facts);
  ready_.clear();
  for (auto at = elements_.NextWaiting(0);
       at < elements_.size() && ready_.size() < room &&
       (is_per_element || verdict_ == kMet);
       at = elements_.NextWaiting(at + 1)) {
    const auto verdict =
        is_per_element ? dependencies_.Judge(array.indexes[at], facts) : kMet;
    verdict_ = std::min(verdict_, verdict);
    if (verdict == kMet) {
      ready_.push_back(at);
    }
  }
  if (room == 0 || elements_.Count(Elements::State::kWaiting) == 0) {
    verdict_ = kMet;
  }
  if (IsBlocked() && job_.dies_if_blocked()) {
    EndWaiting(PositionsOf({}), accounting::TaskState::kCancelled,
               "its dependency cannot be met");
    verdict_ = kMet;
  }
}

void QueuedJob::Take(std::size_t position) {
  std::erase(ready_, position);
  elements_.Set(position, Elements::State::kTaken,
                elements_.AttemptOf(position));
}

void QueuedJob::PutBack(std::size_t position) {
  elements_.Set(position, Elements::State::kWaiting,
                elements_.AttemptOf(position));
}

void QueuedJob::End(const accounting::Task& record) {
  const std::size_t position = record.key() - 1;
  Commit(fmt::format("{} {} {}", record.state(), position,
                     elements_.AttemptOf(position)));
  writer_.Add(record);
}

void QueuedJob::EndWaiting(Positions positions, accounting::TaskState state,
                           const std::string& cause) {
  ready_.clear();
  for (const std::size_t position : positions) {
    if (elements_.StateOf(position) == Elements::State::kWaiting) {
      accounting::Task record = RecordOf(position);
      PutState(record, state);
      record.set_cause(ValidUtf8(cause));
      End(record);
    }
  }
}

void QueuedJob::NoteCancellation(std::size_t position) {
  unsynced_.push_back(
      fmt::format("cancelled {} {}", position, elements_.AttemptOf(position)));
}

void QueuedJob::Retry(Positions positions, const std::string& mode) {
  Commit(fmt::format("retry {}", mode));
  for (const std::size_t position : positions) {
    if (elements_.StateOf(position) > Elements::State::kDone) {
      Commit(fmt::format("waiting {} {}", position,
                         elements_.AttemptOf(position) + 1));
    }
  }
}

// ---- the records ------------------------------------------------------------

accounting::Task QueuedJob::RecordOf(std::size_t position) const {
  accounting::Task record;
  record.set_id(At(position).name().Text());
  record.set_key(static_cast<std::uint32_t>(position + 1));
  record.set_name(ValidUtf8(job_.name()));
  record.set_state(kElementStateNames.at(
      static_cast<std::size_t>(elements_.StateOf(position))));
  return record;
}

void QueuedJob::AddMessage(const std::string& text) {
  constexpr std::size_t kKeptMessages = 10;
  std::erase(messages_, ValidUtf8(text));
  if (messages_.size() == kKeptMessages) {
    messages_.erase(messages_.begin());
  }
  messages_.push_back(ValidUtf8(text));
}

void QueuedJob::WriteSummary(accounting::Batch summary) {
  using enum Elements::State;
  summary.set_id(std::to_string(job_.id()));
  summary.set_name(ValidUtf8(job_.name()));
  summary.set_directory(ValidUtf8(job_.directory()));
  summary.set_started_at(job_.submitted_at());
  PutState(summary, elements_.IsOver() ? accounting::BatchState::kEnded
                    : IsBlocked()      ? accounting::BatchState::kBlocked
                                       : accounting::BatchState::kActive);
  summary.mutable_messages()->Add(messages_.begin(), messages_.end());
  accounting::Counts& counts = *summary.mutable_counts();
  counts.set_done(elements_.Count(kDone));
  counts.set_failed(elements_.Count(kFailed));
  counts.set_cancelled(elements_.Count(kCancelled));
  counts.set_running(
      accounting::CountTasks(summary, accounting::TaskState::kRunning));
  counts.set_saved(
      accounting::CountTasks(summary, accounting::TaskState::kSaved));
  counts.set_waiting(elements_.Count(kWaiting) + elements_.Count(kTaken) -
                     counts.running() - counts.saved());
  if (verdict_ != Dependencies::Verdict::kMet) {
    summary.set_waits_for(fmt::format(
        "{}{}", job_.dependency(),
        IsBlocked()
            ? ", which cannot be met: retry that job, or cancel this one"
            : ""));
  } else if (counts.running() == 0 && !elements_.IsOver()) {
    summary.set_waits_for("a worker");
  }
  writer_.Write(std::move(summary));
}

}  // namespace ssi::queue
