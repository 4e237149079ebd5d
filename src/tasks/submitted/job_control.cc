#include "tasks/submitted/job_control.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <thread>

#include "base/files.h"
#include "base/paths.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/run_directory.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_changes.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

using accounting::TaskState;

Positions PositionsIn(const FoundJob& found, const Elements& elements,
                      bool (*is_wanted)(TaskState)) {
  const std::size_t first =
      found.name.index
          ? elements.array().PositionOf(*found.name.index).value_or(0)
          : 0;
  Positions positions;
  for (std::size_t at = first;
       at < (found.name.index ? first + 1 : elements.size()); ++at) {
    if (is_wanted(elements.StateOf(at))) {
      positions.push_back(static_cast<std::uint32_t>(at));
    }
  }
  return positions;
}

// A runner holds the lease for a moment after it has recorded the result.
Result<std::unique_ptr<OwnerLease>> AwaitLease(const std::string& path) {
  using namespace std::chrono_literals;
  const SystemClock clock;
  const Nanos deadline = clock.Monotonic() + 10s;
  while (true) {
    auto lease =
        OwnerLease::Acquire(path, {[](const std::string&) { return true; }});
    if (lease || lease.error().code != ErrorCode::kRetry ||
        clock.Monotonic() >= deadline) {
      return lease;
    }
    std::this_thread::sleep_for(100ms);
  }
}

// Changes the record of an element while no runner has it.
Status ChangeElement(const JobRecord& record, std::uint32_t index,
                     const std::function<void(ElementRecord&)>& change) {
  const auto lease = AwaitLease(record.ElementDirectory(index) + "/owner");
  if (!lease) {
    return std::unexpected(lease.error().WithContext(
        fmt::format("job {} is still ending", record.job().id())));
  }
  SSI_ASSIGN(ElementRecord element, record.ReadElement(index));
  change(element);
  return record.WriteElement(index, std::move(element));
}

Status CancelInSlurm(const FoundJob& found, const Ledger& ledger,
                     const Positions& positions) {
  const JobArray array = found.record.Array();
  const auto generations = GenerationsOf(ledger, array.indexes.size());
  std::set<std::string> names;
  for (const std::uint32_t position : positions) {
    const int generation = generations[position];
    if (ledger.spans(generation).state() == Span::SUBMITTED) {
      JobName name =
          SlurmNameOf(ledger, generation,
                      NameOf(found.record.job(), array, position), position);
      name.index = found.name.index ? name.index : std::nullopt;
      names.insert(name.Text());
    }
  }
  slurm::Words words = {"scancel", "--quiet"};
  words.insert(words.end(), names.begin(), names.end());
  return names.empty() ? Status()
                       : ClientFor(found.record.job(), std::chrono::seconds(20))
                             .Order(std::move(words));
}

void RecordCancellation(ElementRecord& element) {
  accounting::Task task = TaskOf(element);
  PutState(task, TaskState::kCancelled);
  task.clear_cause();
  element.set_task(task.SerializeAsString());
  ForgetCheckpoints(element);
}

// Looks again under the lock, which keeps a retry from starting an element.
Status CleanUpCancelled(const JobRecord& record) {
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(record));
  auto view = JobSurvey().Look(record);
  const JobArray& array = view.elements.array();
  for (const std::uint32_t position : view.forgotten) {
    SSI_TRY(lock.Renew());
    if (IsCancelledInAccounting(
            record.job(),
            SlurmNameOf(lock.ledger(), GenerationOf(lock.ledger(), position),
                        NameOf(record.job(), array, position), position)
                .Text())) {
      view.abandoned.push_back(position);
      continue;
    }
    SSI_ASSIGN(ElementRecord element,
               record.ReadElement(array.indexes[position]));
    element.set_has_asked_accounting(true);
    SSI_TRY(record.WriteElement(array.indexes[position], element,
                                element.updated_at()));
  }
  for (const std::uint32_t position : view.abandoned) {
    const std::uint32_t index = array.indexes[position];
    SSI_TRY(lock.Renew());
    std::error_code ignored;
    if (OwnerLease::Peek(record.ElementDirectory(index) + "/owner").empty() &&
        ChangeElement(record, index, RecordCancellation)) {
      std::filesystem::remove_all(record.CheckpointDirectory(index), ignored);
    }
  }
  return {};
}

// Release 0.8.0 has not recorded which checkpoints it has set aside.
bool WillResume(const ElementRecord& element, std::uint32_t position) {
  const auto state =
      static_cast<batch::CheckpointState>(element.checkpoint_state());
  return !element.run_directory().empty() &&
         (state == batch::CheckpointState::kSaved || element.resumes() ||
          (element.retry_mode() == "from-checkpoint" &&
           InspectSavedTask(tasks::RunDirectory(element.run_directory())
                                .Failed(position + 1)) != SavedTask::kNothing));
}

std::string DescribeRetry(const FoundJob& found, std::size_t all,
                          std::size_t resuming) {
  const std::string name = found.name.Text();
  std::string text =
      resuming == all ? fmt::format("job {} resumes from its checkpoint", name)
      : resuming == 0 ? fmt::format("job {} starts afresh", name)
                      : fmt::format(
                            "of job {}, {} resume from their checkpoints, and "
                            "{} start afresh",
                            name, resuming, all - resuming);
  const std::string& original = found.record.job().script_path();
  const auto now = original.empty() || original.starts_with("/dev/")
                       ? Fail(ErrorCode::kGone, "")
                       : ReadFile(original);
  if (now && *now != ReadFile(found.record.Script()).value_or(*now)) {
    text += fmt::format(
        "\nwarning: {} has changed, but the job runs it as it was "
        "submitted; use ssibatch for the new version",
        original);
  }
  return text;
}

}  // namespace

Status CancelJob(const FoundJob& found) {
  const JobRecord& record = found.record;
  // With a full disk, Slurm at least must end it.
  auto lock = LedgerLock::Acquire(record);
  SSI_ASSIGN(const Ledger ledger, lock ? lock->ledger() : record.ReadLedger());
  const auto view = JobSurvey().Look(record, found.name.index);
  const Positions positions = PositionsIn(
      found, view.elements, [](TaskState state) { return !HasEnded(state); });
  SSI_TRY(CancelInSlurm(found, ledger, positions));
  JobSurvey::ForgetListing(record);
  const Status marked = lock ? lock->Set(positions, Span::CANCELLED)
                             : std::unexpected(lock.error());
  return ledger.version() == 0 ? Status() : marked;
}

Result<std::string> RetryJob(FoundJob found, const RetryOptions& options) {
  JobRecord& record = found.record;
  JobSurvey::ForgetListing(record);
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(record));
  const Positions positions = PositionsIn(
      found, JobSurvey().Look(record, found.name.index).elements,
      [](TaskState state) {
        return state == TaskState::kFailed || state == TaskState::kCancelled;
      });
  if (positions.empty()) {
    return Fail(ErrorCode::kInvalid,
                "job {} has neither failed nor been cancelled",
                found.name.Text());
  }
  if (!options.changes.by_name.empty()) {
    SSI_ASSIGN(Job job, WithChanges(record.job(), options.changes));
    SSI_TRY(record.Update(std::move(job)));
  }
  const JobArray array = record.Array();
  const auto begun = record.Indexes();
  std::size_t resuming = 0;
  for (const std::uint32_t position : positions) {
    if (std::ranges::binary_search(begun, array.indexes[position])) {
      SSI_TRY(ChangeElement(
          record, array.indexes[position], [&](ElementRecord& element) {
            PrepareRetry(element, options.mode);
            resuming += WillResume(element, position) ? 1U : 0U;
          }));
      SSI_TRY(lock.Renew());
    }
  }
  lock.ledger().clear_refused_at();
  SSI_TRY(lock.Set(positions, Span::WAITING));
  return DescribeRetry(found, positions.size(), resuming);
}

std::uint64_t DiskUsageOf(const FoundJob& found) {
  return tasks::DiskUsageOf(
      found.name.index ? found.record.CheckpointDirectory(*found.name.index)
                       : found.record.Checkpoints());
}

// The lock keeps a retry from starting an element meanwhile.
Result<std::uint64_t> CleanJob(const FoundJob& found) {
  const JobRecord& record = found.record;
  JobSurvey::ForgetListing(record);
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(record));
  const auto view = JobSurvey().Look(record, found.name.index);
  const Positions positions = PositionsIn(
      found, view.elements, [](TaskState state) { return HasEnded(state); });
  if (positions.empty()) {
    return Fail(ErrorCode::kInvalid,
                "job {} has not ended, and needs its checkpoints",
                found.name.Text());
  }
  const std::uint64_t before = DiskUsageOf(found);
  for (const std::uint32_t position : positions) {
    const std::uint32_t index = view.elements.array().indexes[position];
    std::error_code error;
    if (std::filesystem::exists(record.CheckpointDirectory(index), error)) {
      SSI_TRY(ChangeElement(record, index, ForgetCheckpoints));
      std::filesystem::remove_all(record.CheckpointDirectory(index), error);
      SSI_TRY(lock.Renew());
    }
    if (error) {
      return FailErrno(error.value(), "remove {}",
                       record.CheckpointDirectory(index));
    }
  }
  if (GetState(view.summary) == accounting::BatchState::kEnded &&
      !found.name.index) {
    (void)record.ReleasePrograms();
  }
  return before - std::min(before, DiskUsageOf(found));
}

bool TendJob(const JobRecord& record, const JobSurvey::View& view) {
  return !(view.abandoned.empty() && view.forgotten.empty()) &&
         OwnerLease::Peek(record.LedgerLease()).empty() &&
         CleanUpCancelled(record);
}

void ForgetIfOld(const JobRecord& record, const JobSurvey::View& view) {
  constexpr double kRetention = 30 * 86400;
  const Job& job = record.job();
  const auto ledger = record.ReadLedger();
  if (GetState(view.summary) != accounting::BatchState::kEnded || !ledger ||
      ledger->spans(0).state() == Span::CONVERTING ||
      !record.ReleasePrograms()) {
    return;
  }
  if (std::error_code ignored; !job.old_directory().empty()) {
    std::filesystem::remove_all(job.old_directory(), ignored);
  }
  // A job that awaits its submission may depend on this one.
  if (InSeconds(SystemClock().Real()) >
          view.summary.updated_at() + kRetention &&
      JobRecord::Unsubmitted().empty()) {
    record.Remove();
  }
}

}  // namespace ssi::queue
