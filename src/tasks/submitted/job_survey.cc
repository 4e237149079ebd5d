#include "tasks/submitted/job_survey.h"

#include <unistd.h>

#include <algorithm>

#include "base/clock.h"
#include "base/files.h"
#include "base/path_names.h"
#include "fs/shared/same_file.h"
#include "process/owner_lease.h"
#include "tasks/accounting/writer.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

using accounting::TaskState;

std::string ListingPath(const JobRecord& record) {
  return fmt::format("{}/squeue-{}", DirectoryOf(record.directories().back()),
                     record.job().slurm().cluster());
}

void PutWaiting(accounting::Task& task, const std::string& cause) {
  PutState(task, task.checkpointed_at() > 0 ? TaskState::kSaved
                                            : TaskState::kWaiting);
  task.set_cause(cause);
  task.clear_node();
}

void PutEnded(accounting::Task& task, TaskState state,
              const std::string& cause) {
  if (GetState(task) != state) {
    PutState(task, state);
    task.set_cause(cause);
  }
}

std::string DescribeWait(const std::string& reason) {
  const bool is_too_long =
      reason == "PartitionTimeLimit" || reason.contains("MaxWallDuration");
  return reason.empty()
             ? "Slurm"
             : fmt::format("Slurm ({}){}", reason,
                           is_too_long
                               ? ", which will never start it: cancel it, "
                                 "and give a shorter --ssi-allocation"
                               : "");
}

// For a job that Slurm has ended. A runner that lives answers that.
std::string LossOfNode(const ElementRecord& element) {
  const accounting::Task task = TaskOf(element);
  return GetState(task) == TaskState::kRunning && !element.has_seen_its_end()
             ? fmt::format(", after its node {} had fallen silent", task.node())
             : "";
}

// A controller that crashes forgets the requests of its last seconds.
std::string CauseOfForcedEnd(const ElementRecord& element) {
  return GetState(TaskOf(element)) == TaskState::kSaved &&
                 !element.has_seen_its_end()
             ? ", although it was saved for a requeue, which Slurm has missed "
               "or forgotten"
             : LossOfNode(element);
}

// Describes the elements of one job.
class ElementViewer {
 public:
  ElementViewer(JobSurvey& survey, const JobRecord& record, Ledger ledger,
                JobSurvey::View& view)
      : survey_(survey),
        record_(record),
        ledger_(std::move(ledger)),
        view_(view) {}

  accounting::Task Describe(std::uint32_t position, int generation,
                            bool has_begun) {
    const JobArray& array = view_.elements.array();
    const auto element = has_begun
                             ? record_.ReadElement(array.indexes[position])
                             : ElementRecord();
    accounting::Task task;
    if (!element) {
      PutEnded(task, TaskState::kFailed, element.error().message);
      return task;
    }
    task = TaskOf(*element);
    accounting::Batch& summary = view_.summary;
    const double changed_at =
        std::max(element->updated_at(), ledger_.spans(generation).time());
    summary.set_updated_at(std::max(summary.updated_at(), changed_at));
    if (!element->messages().empty()) {
      *summary.mutable_messages() = element->messages();
    }
    const accounting::Task recorded = task;
    const Unfinished one{position, generation, changed_at, *element};
    if (!HasEnded(recorded)) {
      Correct(one, task);
    } else if (WasCutShort(recorded) && !element->run_directory().empty()) {
      CheckForCancellation(one, task);
    }
    if (GetState(task) == TaskState::kFailed && task.checkpointed_at() > 0 &&
        !element->run_directory().empty() &&
        (!HasEnded(recorded) || WasCutShort(recorded))) {
      summary.set_resume_command("ssictl retry " + summary.id());
    }
    task.set_time_limit(element->limits().was_changed() &&
                                element->limits().revision() ==
                                    record_.job().revision()
                            ? element->limits().total()
                            : record_.job().time());
    if (GetState(task) == TaskState::kRunning && task.as_of() > 0 &&
        !element->task().empty()) {
      task.set_run_seconds(
          task.run_seconds() +
          std::clamp(InSeconds(SystemClock().Real()) - task.as_of(), 0.0,
                     60.0));
    }
    return task;
  }

 private:
  struct Unfinished {
    std::uint32_t position;
    int generation;
    double changed_at;
    const ElementRecord& element;
  };

  void Correct(const Unfinished& one, accounting::Task& task) {
    switch (ledger_.spans(one.generation).state()) {
      case Span::SUBMITTED:
        AskSlurm(one, task);
        break;
      case Span::DONE:
        PutEnded(task, TaskState::kDone, "");
        break;
      case Span::FAILED:
        PutEnded(task, TaskState::kFailed, "");
        break;
      case Span::CANCELLED:
        // Its runner may still wait for the script's end.
        if (GetState(task) != TaskState::kRunning ||
            OwnerLease::Peek(record_.ElementDirectory(
                                 view_.elements.array().indexes[one.position]) +
                             "/owner")
                .empty()) {
          PutEnded(task, TaskState::kCancelled, "");
          NoteAbandoned(one);
        }
        break;
      default:
        PutWaiting(task, ledger_.refusal().empty()
                             ? "its submission"
                             : "its submission, which Slurm refuses: " +
                                   ledger_.refusal());
    }
  }

  struct Answer {
    SlurmListing::State state;
    const SlurmListing::Entry* entry;
    bool is_forgotten;
  };

  Answer FindInSlurm(const Unfinished& one) {
    using State = SlurmListing::State;
    constexpr double kClockSkew = 10;
    listing_ = listing_ != nullptr ? listing_ : &survey_.ListingFor(record_);
    const SlurmListing::Entry* entry = listing_->Find(
        SlurmNameOf(ledger_, one.generation,
                    NameOf(record_.job(), view_.elements.array(), one.position),
                    one.position));
    const double age = listing_->asked_at() - one.changed_at;
    const bool is_forgotten = entry == nullptr && age > kClockSkew;
    if (is_forgotten && !one.element.run_directory().empty() &&
        !one.element.has_asked_accounting()) {
      view_.forgotten.push_back(one.position);
    }
    return {entry == nullptr || (age < 0 && entry->state != State::kCancelled)
                ? State::kActive
                : entry->state,
            entry, is_forgotten};
  }

  // To its runner, a job that Slurm ends is only COMPLETING.
  void CheckForCancellation(const Unfinished& one, accounting::Task& task) {
    if (ledger_.spans(one.generation).state() == Span::CANCELLED ||
        FindInSlurm(one).state == SlurmListing::State::kCancelled) {
      PutEnded(task, TaskState::kCancelled, "");
      NoteAbandoned(one);
    }
  }

  void AskSlurm(const Unfinished& one, accounting::Task& task) {
    using State = SlurmListing::State;
    const auto [state, entry, is_forgotten] = FindInSlurm(one);
    if (is_forgotten) {
      // One that has never run leaves the queue by scancel.
      PutEnded(task,
               task.starts() > 0 ? TaskState::kFailed : TaskState::kCancelled,
               "Slurm no longer has it" + LossOfNode(one.element));
    } else if (state == State::kCancelled) {
      PutEnded(task, TaskState::kCancelled, "");
      NoteAbandoned(one);
    } else if (state == State::kFailed) {
      PutEnded(task, TaskState::kFailed,
               "Slurm has ended it as " + entry->name +
                   (entry->IsByForce() ? CauseOfForcedEnd(one.element) : ""));
    } else if (state == State::kCompleted) {
      PutEnded(task, TaskState::kDone, "");
    } else if (state == State::kPending) {
      PutWaiting(task, DescribeWait(entry->reason));
    } else if (GetState(task) == TaskState::kWaiting) {
      task.set_cause("Slurm");
    }
  }

  void NoteAbandoned(const Unfinished& one) {
    if (!one.element.task().empty()) {
      view_.abandoned.push_back(one.position);
    }
  }

  JobSurvey& survey_;
  const JobRecord& record_;
  Ledger ledger_;
  JobSurvey::View& view_;
  const SlurmListing* listing_ = nullptr;
};

void CountInto(accounting::Counts& counts, TaskState state) {
  counts.set_done(counts.done() + (state == TaskState::kDone ? 1 : 0));
  counts.set_failed(counts.failed() + (state == TaskState::kFailed ? 1 : 0));
  counts.set_cancelled(counts.cancelled() +
                       (state == TaskState::kCancelled ? 1 : 0));
  counts.set_running(counts.running() + (state == TaskState::kRunning ? 1 : 0));
  counts.set_saved(counts.saved() + (state == TaskState::kSaved ? 1 : 0));
  counts.set_waiting(counts.waiting() + (state == TaskState::kWaiting ? 1 : 0));
}

// Then Slurm does not yet know that a failed dependency runs again.
bool AwaitsSubmission(const Job& job) {
  const auto terms =
      Dependencies::Parse(job.dependency()).value_or(Dependencies()).terms;
  return std::ranges::any_of(
      JobRecord::Unsubmitted(), [&terms](const JobRecord& other) {
        return std::ranges::any_of(terms,
                                   [&other](const Dependencies::Term& term) {
                                     return term.job.id == other.job().id();
                                   });
      });
}

accounting::Batch HeadOf(const Job& job) {
  accounting::Batch summary;
  summary.set_id(std::to_string(job.id()));
  summary.set_name(ValidUtf8(job.name()));
  summary.set_directory(ValidUtf8(job.directory()));
  summary.set_started_at(job.submitted_at());
  summary.set_updated_at(job.submitted_at());
  return summary;
}

}  // namespace

// Another command may be about to store an older answer.
void JobSurvey::ForgetListing(const JobRecord& record) {
  (void)WriteFileAtomically(
      ListingPath(record) + ".outdated",
      fmt::format("{:.3f}", InSeconds(SystemClock().Real())), 0600);
  ::unlink(ListingPath(record).c_str());
}

// The file has the time of the question, and then the answer.
const SlurmListing& JobSurvey::ListingFor(const JobRecord& record) {
  constexpr double kLifetime = 30;
  constexpr std::string_view kNoAnswer = "\nfailed\n";
  const std::string path = ListingPath(record);
  if (const auto known = listings_.find(path); known != listings_.end()) {
    return known->second;
  }
  const double now = InSeconds(SystemClock().Real());
  std::string text = ReadFile(path).value_or("");
  const double asked_at = std::strtod(text.c_str(), nullptr);
  const double outdated_at =
      std::strtod(ReadFile(path + ".outdated").value_or("").c_str(), nullptr);
  if (std::abs(now - asked_at) > kLifetime ||
      (asked_at < outdated_at && outdated_at <= now)) {
    const auto answer = ClientFor(record.job(), std::chrono::seconds(10))
                            .Run({"squeue", "--noheader", "--me", "--all",
                                  "--states=all", SlurmListing::kFormat});
    text = fmt::format(
        "{:.3f}{}", now,
        answer.status == 0 ? "\n" + answer.out : std::string(kNoAnswer));
    const std::string draft = fmt::format("{}.{:x}", path, RandomId());
    if (WriteFileAtomically(draft, text, 0600)) {
      (void)::rename(draft.c_str(), path.c_str());
    }
  }
  return listings_[path] =
             text.ends_with(kNoAnswer)
                 ? SlurmListing()
                 : SlurmListing(text, std::strtod(text.c_str(), nullptr));
}

JobSurvey::View JobSurvey::Look(const JobRecord& record,
                                std::optional<std::uint32_t> index,
                                const Visitor& visit) {
  const Job& job = record.job();
  View view{HeadOf(job), Elements(record.Array())};
  accounting::Batch& summary = view.summary;
  const JobArray& array = view.elements.array();
  const auto ledger = record.ReadLedger();
  if (!ledger) {
    PutState(summary, accounting::BatchState::kBlocked);
    summary.set_waits_for(ledger.error().message);
    return view;
  }
  const auto generations = GenerationsOf(*ledger, array.indexes.size());
  const auto begun = index ? std::vector{*index} : record.Indexes();
  const std::size_t first = index ? array.PositionOf(*index).value_or(0) : 0;
  ElementViewer viewer(*this, record, *ledger, view);
  std::size_t unfinished = 0;
  std::size_t hopeless = 0;
  for (auto position = static_cast<std::uint32_t>(first);
       position < (index ? first + 1 : array.indexes.size()); ++position) {
    accounting::Task task = viewer.Describe(
        position, generations[position],
        std::ranges::binary_search(begun, array.indexes[position]));
    view.elements.Set(position, GetState(task));
    CountInto(*summary.mutable_counts(), GetState(task));
    if (!HasEnded(task)) {
      accounting::WarnOfFailingSaves(task, summary);
      hopeless +=
          task.cause().contains(SlurmListing::kNeverSatisfied) ? 1U : 0U;
      if (++unfinished == 1) {
        summary.set_waits_for(task.cause());
      }
    }
    if (visit) {
      task.set_id(NameOf(job, array, position).Text());
      task.set_key(position + 1);
      task.set_name(summary.name());
      visit(task);
    }
  }
  const accounting::Counts& counts = summary.counts();
  const bool is_blocked = depth_ == Depth::kDependencies && unfinished > 0 &&
                          counts.running() + counts.saved() == 0 &&
                          ((hopeless == unfinished && !AwaitsSubmission(job)) ||
                           IsBlocked(job, view.elements));
  PutState(summary, unfinished == 0 ? accounting::BatchState::kEnded
                                    : accounting::BatchState::kActive);
  if (is_blocked) {
    PutState(summary, accounting::BatchState::kBlocked);
    summary.set_waits_for(
        ValidUtf8(job.dependency()) +
        ", which cannot be met: retry that job, or cancel this one");
  } else if (counts.running() > 0) {
    summary.clear_waits_for();
  }
  return view;
}

// ---- dependencies -----------------------------------------------------------

std::optional<Dependencies> JobSurvey::DependenciesOf(const Job& job) {
  auto parsed = Dependencies::Parse(job.dependency());
  if (!parsed) {
    return std::nullopt;
  }
  for (Dependencies::Term& term : parsed->terms) {
    if (term.job.id == 0 || others_.contains(term.job.id)) {
      continue;
    }
    // A later job may have got the same id.
    if (const auto found = FindJob(term.job);
        found && found->record.job().submitted_at() <= job.submitted_at()) {
      term.job = found->name;
    } else if (!IsOwnId(term.job.id)) {
      return std::nullopt;
    }
  }
  return *std::move(parsed);
}

Dependencies::Other JobSurvey::FindOther(std::uint32_t id) {
  if (others_.try_emplace(id).second) {
    if (const auto record = JobRecord::Find(id)) {
      View view = Look(*record);
      others_[id] = std::move(view);
    }
  }
  const std::optional<View>& view = others_[id];
  return view ? Dependencies::Other{&view->elements,
                                    GetState(view->summary) ==
                                        accounting::BatchState::kBlocked}
              : Dependencies::Other();
}

Dependencies::Verdict JobSurvey::Judge(const Dependencies& dependencies,
                                       std::uint32_t index,
                                       bool has_earlier_namesake) {
  return dependencies.Judge(
      index,
      {std::bind_front(&JobSurvey::FindOther, this), has_earlier_namesake});
}

// Slurm does not say so of a job that waits for a blocked one.
bool JobSurvey::IsBlocked(const Job& job, const Elements& elements) {
  const auto dependencies =
      job.dependency().empty() ? std::nullopt : DependenciesOf(job);
  for (std::size_t position = 0; dependencies && position < elements.size();
       ++position) {
    if (elements.StateOf(position) == TaskState::kWaiting) {
      const bool is_blocked =
          Judge(*dependencies, elements.array().indexes[position]) ==
          Dependencies::Verdict::kBlocked;
      if (!is_blocked || !dependencies->IsPerElement()) {
        return is_blocked;
      }
    }
  }
  return dependencies.has_value();
}

Result<FoundJob> FindJob(JobName name) {
  SSI_ASSIGN(const JobRecord record, JobRecord::Find(name.id));
  const Job& job = record.job();
  const JobArray array = record.Array();
  if (name.id == job.id() && (!name.index || (!job.array().empty() &&
                                              array.PositionOf(*name.index)))) {
    return FoundJob{record, name};
  }
  if (!name.index && IsOwnId(name.id)) {
    return FoundJob{record, NameOf(job, array, name.id - job.id())};
  }
  for (const std::uint32_t index :
       name.index ? Positions() : record.Indexes()) {
    if (record.ReadElement(index).value_or(ElementRecord()).job_id() ==
        name.id) {
      return FoundJob{record, {job.id(), index}};
    }
  }
  return Fail(ErrorCode::kInvalid, "there is no job {} (see ssictl tasks)",
              name.Text());
}

}  // namespace ssi::queue
