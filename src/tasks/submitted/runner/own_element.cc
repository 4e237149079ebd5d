#include "tasks/submitted/runner/own_element.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <regex>
#include <thread>

#include "base/environment.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "tasks/job/variables.h"
#include "tasks/named_paths.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/runner/job_log.h"

namespace ssi::queue {

namespace {

constexpr const char* kClaimFile = "/claim";

std::optional<std::uint32_t> SlurmNumber(const char* name) {
  return ParseNumber<std::uint32_t>(ValueIn(OwnEnvironment(), name));
}

// Digits in a name, as of a node, stay.
std::string WithoutNumbers(const std::string& text) {
  static const std::regex kNumber(R"(\b\d+\b)");
  return std::regex_replace(text, kNumber, "");
}

}  // namespace

std::string ShortHostName() {
  return HostName().substr(0, HostName().find('.'));
}

// A job that is submitted from an array inherits that array's variables.
Status OwnElement::Identify() {
  SSI_ASSIGN(array_, JobArray::Parse(job().array()));
  SSI_ASSIGN(const Ledger ledger, record_.ReadLedger());
  if (generation_ >= ledger.spans_size()) {
    return Fail(ErrorCode::kGone, "the job's record does not have this run");
  }
  const Span& span = ledger.spans(generation_);
  const bool is_array =
      generation_ == 0 ? !job().array().empty() : span.count() > 1;
  const auto id = SlurmNumber(is_array ? "SLURM_ARRAY_JOB_ID" : "SLURM_JOB_ID");
  const auto index =
      is_array ? SlurmNumber("SLURM_ARRAY_TASK_ID") : std::nullopt;
  const std::size_t position =
      generation_ == 0 ? array_.PositionOf(index.value_or(0)).value_or(SIZE_MAX)
                       : span.first() + index.value_or(0);
  if (!id || position >= array_.indexes.size()) {
    return Fail(ErrorCode::kInvalid, "only Slurm runs this command");
  }
  position_ = static_cast<std::uint32_t>(position);
  index_ = array_.indexes[position];
  slurm_id_ = SlurmNumber("SLURM_JOB_ID").value_or(0);
  slurm_job_ = JobName{*id, index}.Text();
  restarts_ = SlurmNumber("SLURM_RESTART_COUNT").value_or(0);
  rank_ = (static_cast<std::uint64_t>(generation_) << 32) + restarts_;
  if (GenerationOf(ledger, position_) != generation_ && !IsCancelled()) {
    return Fail(ErrorCode::kGone, "a later run has taken over this job");
  }
  // The answer of sbatch may have been lost.
  SSI_TRY(job().id() == 0 ? record_.Name(*id) : Status());
  if (auto lock = span.state() == Span::SUBMITTING
                      ? LedgerLock::Acquire(record_)
                      : Fail(ErrorCode::kGone, "")) {
    lock->ledger().mutable_spans(generation_)->set_state(Span::SUBMITTED);
    lock->ledger().mutable_spans(generation_)->set_slurm_id(*id);
    (void)lock->Commit();
  }
  return {};
}

Status OwnElement::Acquire() {
  directory_ = record_.ElementDirectory(index_);
  SSI_TRY(MakeMissingDirectories(directory_));
  // A full disk only keeps the earlier run from hearing of this one.
  if (ReadClaim() < rank_) {
    (void)WriteFileAtomically(directory_ + kClaimFile, std::to_string(rank_),
                              0600);
  }
  if (IsSuperseded()) {
    return Fail(ErrorCode::kGone, "a later run has taken over this job");
  }
  SSI_ASSIGN(lease_,
             OwnerLease::Acquire(
                 directory_ + "/owner",
                 {.on_other_host = [](const std::string&) { return true; },
                  .counts_from_renewal = true}));
  return {};
}

// It also waits for storage that cannot be written. But at some sites the nodes
// can never write to the home directory, and a first run soon says so.
Status OwnElement::AwaitTurn() {
  using namespace std::chrono_literals;
  const SystemClock clock;
  const Nanos deadline = rank_ == 0 ? clock.Monotonic() + 2min : Nanos::max();
  bool has_told = false;
  for (Status acquired; !(acquired = Acquire());) {
    const Error& error = acquired.error();
    const bool is_unwritable =
        IsStorageUnwritable(error) &&
        (error.sys_errno != EROFS || clock.Monotonic() < deadline);
    SSI_TRY(is_unwritable || error.code == ErrorCode::kRetry ? Status()
                                                             : acquired);
    if (is_unwritable && !std::exchange(has_told, true)) {
      TellInLog("the job waits for its state directory: " + error.message);
    }
    std::this_thread::sleep_for(500ms);
  }
  return {};
}

Result<std::unique_ptr<OwnElement>> OwnElement::Claim(JobRecord record,
                                                      int generation) {
  auto own = std::make_unique<OwnElement>(std::move(record));
  own->generation_ = generation;
  SSI_TRY(own->Identify());
  SSI_TRY(own->AwaitTurn());
  SSI_ASSIGN(own->state_, own->record_.ReadElement(own->index_));
  own->task_ = TaskOf(own->state_);
  own->last_node_ = own->task_.node();
  own->was_lost_ = GetState(own->task_) == accounting::TaskState::kRunning;
  own->state_.set_slurm_id(own->slurm_id_);
  const Job& job = own->job();
  if (own->state_.job_id() == 0 && !IsOwnId(job.id())) {
    own->state_.set_job_id(job.array().empty() ? job.id() : own->slurm_id_);
    if (own->state_.job_id() != job.id()) {
      own->record_.Link(own->slurm_id_);
    }
  }
  return own;
}

bool OwnElement::IsCancelled() const {
  const auto ledger = record_.ReadLedger();
  return ledger && ledger->spans(GenerationOf(*ledger, position_)).state() ==
                       Span::CANCELLED;
}

std::uint64_t OwnElement::ReadClaim() const {
  tasks::RefreshPath(directory_);
  return ParseNumber<std::uint64_t>(
             ReadFile(directory_ + kClaimFile).value_or(""))
      .value_or(0);
}

Element OwnElement::element() const {
  return {job(),
          array_,
          position_,
          state_.job_id(),
          {state_.logs().begin(), state_.logs().end()}};
}

Words OwnElement::OwnVariables() const {
  Words variables = generation_ > 0 ? element().ArrayVariables() : Words();
  variables.push_back("SSI_CPUS=" +
                      ValueIn(environment_, "SLURM_CPUS_ON_NODE"));
  variables.push_back(fmt::format("SSI_TASK={}", position_ + 1));
  return variables;
}

void OwnElement::AddMessage(const std::string& text) {
  constexpr int kKeptMessages = 10;
  auto& messages = *state_.mutable_messages();
  // Each try names other pids, ports and inodes.
  const auto is_repeated =
      [wording = WithoutNumbers(ValidUtf8(text))](const std::string& earlier) {
        return WithoutNumbers(earlier) == wording;
      };
  messages.erase(std::remove_if(messages.begin(), messages.end(), is_repeated),
                 messages.end());
  if (messages.size() == kKeptMessages) {
    messages.erase(messages.begin());
  }
  state_.add_messages(ValidUtf8(text));
}

Status OwnElement::Renew() {
  const Status confirmed = lease_->Confirm();
  return lease_->IsFresh() ? Status() : confirmed;
}

Status OwnElement::Commit() {
  SSI_TRY(Renew());
  state_.set_task(task_.SerializeAsString());
  return record_.WriteElement(index_, state_);
}

bool OwnElement::ReloadJob() {
  const std::uint32_t before = job().revision();
  return record_.Reload() && job().revision() != before;
}

bool OwnElement::HasScriptRequeued() const {
  return ::access((directory_ + tasks::kOwnRequeueFile).c_str(), F_OK) == 0;
}

void OwnElement::ForgetOwnRequeue() const {
  ::unlink((directory_ + tasks::kOwnRequeueFile).c_str());
}

Status OwnElement::StartAfresh() {
  ElementRecord fresh;
  fresh.set_job_id(state_.job_id());
  fresh.set_slurm_id(slurm_id_);
  *fresh.mutable_limits() = state_.limits();
  fresh.set_own_requeues(state_.own_requeues() + 1);
  *fresh.mutable_logs() = state_.logs();
  state_ = std::move(fresh);
  task_.clear_checkpointed_at();
  PutState(task_, accounting::TaskState::kWaiting);
  SSI_TRY(Commit());
  ForgetOwnRequeue();
  RemoveCheckpoints();
  return {};
}

void OwnElement::CleanUp() {
  if (GetState(task_) == accounting::TaskState::kCancelled &&
      state_.run_directory().empty()) {
    RemoveCheckpoints();
  }
  // Where an element has never begun, ssictl frees the programs.
  const auto has_ended = [this](std::uint32_t index) {
    return HasEnded(
        TaskOf(record_.ReadElement(index).value_or(ElementRecord())));
  };
  if (std::ranges::all_of(array_.indexes | std::views::reverse, has_ended)) {
    (void)record_.ReleasePrograms();
  }
}

void OwnElement::RemoveCheckpoints() const {
  std::error_code ignored;
  std::filesystem::remove_all(record_.CheckpointDirectory(index_), ignored);
}

}  // namespace ssi::queue
