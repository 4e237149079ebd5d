#include "tasks/submitted/old_queue.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <ranges>
#include <sstream>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "checkpoint/undo/log/record_file.h"
#include "fs/shared/file_stat.h"
#include "slurm/sbatch_options.h"
#include "tasks/accounting/reader.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/batch/outcome.h"
#include "tasks/home/batch_setup.h"
#include "tasks/lease.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_control.h"
#include "tasks/submitted/job_spec.h"
#include "tasks/submitted/site_facts.h"
#include "tasks/submitted/slurm_jobs.h"
#include "tasks/submitted/stored.h"

namespace ssi::queue {

namespace {

using accounting::TaskState;

slurm::Words NamesInOld(const std::string& directory) {
  return tasks::NamesIn(directory).value_or(slurm::Words());
}

// ---- a job's journal --------------------------------------------------------

struct OldJournal {
  static Result<OldJournal> Read(const Job& job);
  bool Apply(std::string_view record);
  [[nodiscard]] Result<slurm::Words> Hosts() const {
    return run.path().empty() ? slurm::Words() : run.HostIds();
  }

  std::vector<Span::State> states;  // by position
  std::vector<std::uint32_t> attempts;
  tasks::RunDirectory run{};
  std::string retry_mode{};
  batch::CheckpointStates checkpoints{};
};

Result<OldJournal> OldJournal::Read(const Job& job) {
  SSI_ASSIGN(const JobArray array, JobArray::Parse(job.array()));
  OldJournal journal{std::vector(array.indexes.size(), Span::WAITING),
                     std::vector<std::uint32_t>(array.indexes.size())};
  tasks::RefreshPath(job.old_directory());
  const auto file = batch::JournalFile::Open(job.old_directory() + "/journal");
  if (!file && file.error().sys_errno != ENOENT) {
    return std::unexpected(file.error());
  }
  SSI_TRY(file ? (*file)->Read(std::bind_front(&OldJournal::Apply, &journal))
               : Status());
  return journal;
}

bool OldJournal::Apply(std::string_view record) {
  const std::string_view kind = record.substr(0, record.find(' '));
  const std::string rest(
      record.substr(std::min(kind.size() + 1, record.size())));
  if (kind == "run") {
    run = tasks::RunDirectory(rest);
    return true;
  }
  if (kind == "retry") {
    retry_mode = rest;
    return true;
  }
  if (kind == batch::CheckpointStates::kRecordKind) {
    return checkpoints.Apply(rest);
  }
  std::size_t position = 0;
  std::uint32_t attempt = 0;
  Span::State state{};
  std::string name(kind);
  std::ranges::transform(name, name.begin(),
                         [](unsigned char c) { return std::toupper(c); });
  if (!Span::State_Parse(name, &state) ||
      !(std::istringstream(rest) >> position >> attempt) ||
      position >= states.size()) {
    return false;
  }
  states[position] = state;
  attempts[position] = attempt;
  if (state == Span::CANCELLED &&
      checkpoints.Of(position + 1) == batch::CheckpointState::kSaved) {
    checkpoints.Set(position + 1, batch::CheckpointState::kSetAside);
  }
  return true;
}

// ---- giving a job its record ------------------------------------------------

// A Job keeps the fields that it does not know.
OldJob OldFieldsOf(const Job& job) {
  OldJob old;
  (void)old.ParseFromString(job.SerializeAsString());
  return old;
}

Result<GivenOptions> OptionsOfOldJob(const Job& job) {
  const OldJob old = OldFieldsOf(job);
  slurm::Words words(old.placement().begin(), old.placement().end());
  const auto add = [&words](const char* name, auto value) {
    if (value != 0) {
      words.push_back(fmt::format("--{}={}", name, value));
    }
  };
  const std::uint64_t cpus = std::uint64_t{std::max(job.ntasks(), 1U)} *
                             std::max(old.cpus_per_task(), 1U);
  add("nodes", 1);
  add("ntasks", job.ntasks());
  add("ntasks-per-node", old.ntasks_per_node());
  add("cpus-per-task", old.cpus_per_task());
  add("mem", old.is_memory_per_cpu() ? 0 : old.mib());
  add("mem-per-cpu", old.is_memory_per_cpu() ? old.mib() / cpus : 0);
  add("nice", std::max(old.nice(), 0));
  words.push_back(fmt::format("--time={}", job.time() / 60));
  if (!job.signal().empty()) {
    words.push_back("--signal=" + job.signal());
  }
  if (job.runs_once()) {
    words.emplace_back("--no-requeue");
  }
  SSI_ASSIGN(const slurm::Options options, slurm::ReadCommandLine(words));
  return GivenOptions{{}, options, options};
}

Status DescribeOldJob(const std::string& script, Job& job) {
  SSI_ASSIGN(const GivenOptions given, OptionsOfOldJob(job));
  // Its options have those of these variables already.
  auto& environment = *job.mutable_environment();
  environment.erase(
      std::remove_if(environment.begin(), environment.end(),
                     [](const std::string& one) {
                       return !slurm::ReadVariables({one}).by_name.empty();
                     }),
      environment.end());
  if (OldFieldsOf(job).gpus() > 0) {
    job.mutable_slurm()->set_cannot_save("it has a GPU");
  }
  job.mutable_slurm()->set_cluster(given.all.Value("clusters"));
  job.mutable_slurm()->set_requeues_itself(CallsRequeue(script));
  SSI_ASSIGN(const slurm::SiteRules site, LearnSite(job));
  if (site.partitions.empty()) {
    return Fail(ErrorCode::kRetry, "Slurm does not answer");
  }
  // What is too long for the site by now is for Slurm to refuse.
  (void)PlanSubmission(given, site, job);
  LimitRunningElements(job);
  return {};
}

// Adds those that the ledger lacks. A worker may have had the last word.
void AddResults(const JobRecord& record, const OldJournal& journal, double time,
                Ledger& ledger) {
  const auto generations = GenerationsOf(ledger, journal.states.size());
  const JobArray array = record.Array();
  std::vector<Span::State> states = journal.states;
  for (const std::uint32_t index : record.Indexes()) {
    const auto position = array.PositionOf(index);
    const auto task =
        TaskOf(record.ReadElement(index).value_or(ElementRecord()));
    if (position && states[*position] == Span::WAITING && HasEnded(task)) {
      states[*position] =
          GetState(task) == TaskState::kDone ? Span::DONE : Span::FAILED;
    }
  }
  for (const Span::State state : {Span::DONE, Span::FAILED, Span::CANCELLED}) {
    Positions positions;
    for (std::uint32_t position = 0; position < states.size(); ++position) {
      if (states[position] == state && generations[position] == 0) {
        positions.push_back(position);
      }
    }
    AddSpans(ledger, positions, state, time);
  }
}

// Slurm reads the login profile of a job that exports only some variables.
Status DropOldFields(JobRecord& record) {
  Job job = record.job();
  if (OldFieldsOf(job).reads_profile()) {
    job.mutable_slurm()->add_options(fmt::format(
        "--export={}",
        fmt::join(job.environment() |
                      std::views::transform([](const std::string& variable) {
                        return NameOfVariable(variable);
                      }),
                  ",")));
  }
  job.DiscardUnknownFields();
  return record.Update(std::move(job));
}

Result<JobRecord> CreateRecord(const std::string& queue, Job job) {
  const std::uint32_t id = job.id();
  const std::string directory = job.old_directory();
  SSI_ASSIGN(const std::string script, ReadFile(directory + "/slurm_script"));
  job.mutable_slurm()->set_state_directory(DirectoryOf(queue));
  SSI_TRY(DescribeOldJob(script, job));
  job.clear_id();
  SSI_ASSIGN(JobRecord record,
             JobRecord::Create(
                 job, script,
                 fmt::format("{}-{:x}", id, batch::HashOfText(directory))));
  Ledger ledger = NewLedger(Span::CONVERTING, 0,
                            accounting::ReadSummary(directory)
                                .value_or(accounting::StoredBatch())
                                .batch.updated_at());
  SSI_TRY(record.WriteLedger(ledger));
  SSI_TRY(record.Name(id));
  return record;
}

// ---- its elements -----------------------------------------------------------

// Returns the last event of each unfinished element's attempt, by position.
std::map<std::uint32_t, tasks::TaskEvent> LastEventsOf(
    const OldJournal& journal, const slurm::Words& hosts) {
  std::map<std::uint32_t, tasks::TaskEvent> events;
  for (const std::string& host : hosts) {
    const auto limit = ParseNumber<std::uint64_t>(
                           ReadFile(journal.run.LogLimit(host)).value_or(""))
                           .value_or(UINT64_MAX);
    const auto each = [&](std::uint64_t offset, const std::string& record) {
      tasks::TaskEvent event;
      const std::uint64_t position =
          event.ParseFromString(record) ? event.id().task() - 1 : UINT64_MAX;
      if (offset <= limit && position < journal.states.size() &&
          journal.states[position] == Span::WAITING &&
          event.id().attempt() == journal.attempts[position]) {
        tasks::TaskEvent& last = events[static_cast<std::uint32_t>(position)];
        last = event.id().start() >= last.id().start() ? event : last;
      }
      return Status();
    };
    if (const auto log = undo::RecordReader::Open(journal.run.Log(host))) {
      (void)log->ForEachIntact(0, each);
    }
  }
  return events;
}

// Each runner needs a run directory of its own. Checkpoints name the old one's
// programs, and so those stay.
Result<std::string> MoveCheckpoints(const JobRecord& record,
                                    const tasks::RunDirectory& old,
                                    std::uint32_t position,
                                    std::uint32_t index) {
  const tasks::RunDirectory own(record.CheckpointDirectory(index) +
                                "/ssi-tasks-0");
  const std::uint64_t task = position + 1;
  for (const auto& [from, to] :
       {std::pair(old.Checkpoints(task), own.Checkpoints(task)),
        {old.Failed(task), own.Failed(task)},
        {old.Spool(task, 0), own.Spool(task, 0)},
        {old.Spool(task, 1), own.Spool(task, 1)}}) {
    if (::access(from.c_str(), F_OK) != 0) {
      continue;
    }
    SSI_TRY(MakePrivateDir(record.CheckpointDirectory(index)));
    SSI_TRY(MakeMissingDirectories(own.path()));
    SSI_TRY(MakeMissingDirectories(DirectoryOf(to)));
    if (::rename(from.c_str(), to.c_str()) != 0) {
      return FailErrno(errno, "rename {}", from);
    }
  }
  return ::access(own.path().c_str(), F_OK) == 0 ? own.path() : "";
}

// Returns the elements that have left something, with what is known of them.
std::map<std::uint32_t, accounting::Task> BegunElements(
    const Job& job, const OldJournal& journal,
    const std::map<std::uint32_t, tasks::TaskEvent>& events) {
  std::map<std::uint32_t, accounting::Task> begun;
  for (const auto& [position, event] : events) {
    begun[position];
  }
  for (const std::string& directory :
       {journal.run.Saved(), journal.run.Failed()}) {
    for (const std::string& name :
         journal.run.path().empty() ? slurm::Words() : NamesInOld(directory)) {
      if (const auto task = ParseNumber<std::uint32_t>(name);
          task && *task - 1 < journal.states.size()) {
        begun[*task - 1];
      }
    }
  }
  ForEachTask(accounting::StoredBatch{job.old_directory(), {}},
              [&](const accounting::Task& task) {
                const std::uint32_t position = task.key() - 1;
                // With a record, its dependencies would count as met.
                const bool has_story =
                    task.starts() > 0 ||
                    (!task.cause().empty() && job.dependency().empty());
                if (begun.contains(position) ||
                    (position < journal.states.size() && has_story &&
                     (journal.states[position] != Span::WAITING ||
                      (!HasEnded(task) && task.starts() > 0)))) {
                  begun[position] = task;
                }
              });
  return begun;
}

void DescribeOldState(const Job& job, Span::State state,
                      const tasks::TaskEvent& event, bool is_saved,
                      accounting::Task& task) {
  if (state != Span::WAITING) {
    const bool is_done = state == Span::DONE;
    PutState(task, is_done                 ? TaskState::kDone
                   : state == Span::FAILED ? TaskState::kFailed
                                           : TaskState::kCancelled);
    return;
  }
  task.clear_cause();
  task.set_starts(std::max(task.starts(), 1U));
  task.set_run_seconds(
      std::max(task.run_seconds(), InSeconds(Nanos(event.run_time()))));
  if (is_saved) {
    task.set_checkpointed_at(
        std::max(task.checkpointed_at(), event.time() > 0
                                             ? InSeconds(Nanos(event.time()))
                                             : job.submitted_at()));
  }
  PutState(task, is_saved ? TaskState::kSaved : TaskState::kWaiting);
  if (tasks::EndsAttempt(event.kind()) &&
      event.kind() != tasks::TaskEvent::CANCELLED) {
    DescribeResult(tasks::ResultOf(event, "", {}), task);
  } else if (job.runs_once() && !is_saved &&
             event.kind() != tasks::TaskEvent::DECLINED) {
    PutState(task, TaskState::kFailed);
    task.set_cause(
        "it was interrupted without a checkpoint, under --no-requeue");
  }
}

Result<ElementRecord> ConvertElement(
    const JobRecord& record, const OldJournal& journal, std::uint32_t position,
    std::uint32_t index, const tasks::TaskEvent& event, accounting::Task task) {
  const Job& job = record.job();
  SSI_ASSIGN(const std::string run,
             MoveCheckpoints(record, journal.run, position, index));
  const bool is_saved =
      !run.empty() &&
      InspectSavedTask(tasks::RunDirectory(run).Checkpoints(position + 1)) ==
          SavedTask::kCheckpoint;
  DescribeOldState(job, journal.states[position], event, is_saved, task);
  ElementRecord element;
  element.set_task(task.SerializeAsString());
  element.set_attempt(journal.attempts[position]);
  element.set_run_directory(run);
  element.set_checkpoint_state(
      std::to_underlying(journal.checkpoints.Of(position + 1)));
  element.set_retry_mode(journal.retry_mode);
  element.set_used_seconds(std::max(task.run_seconds(), 0.001));
  element.set_repeats(job.requeue().empty() ? 0
                                            : std::max(task.starts(), 1U) - 1);
  return element;
}

// Release 0.9.0 may have done part of this: it has left the elements that had
// ended without records, and those on a worker as they were.
Status ConvertElements(const JobRecord& record, const OldJournal& journal) {
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(record));
  Ledger& ledger = lock.ledger();
  const bool is_converting = ledger.spans(0).state() == Span::CONVERTING;
  const double time = ledger.spans(0).time();
  const JobArray array = record.Array();
  const auto generations = GenerationsOf(ledger, array.indexes.size());
  const auto recorded = record.Indexes();
  SSI_ASSIGN(const auto hosts, journal.Hosts());
  auto events = LastEventsOf(journal, hosts);
  for (const auto& [position, task] :
       BegunElements(record.job(), journal, events)) {
    const std::uint32_t index = array.indexes[position];
    const bool has_ended =
        ledger.spans(generations[position]).state() >= Span::DONE;
    if (is_converting ||
        (has_ended && !std::ranges::binary_search(recorded, index))) {
      SSI_TRY(lock.Renew());
      SSI_ASSIGN(const ElementRecord element,
                 ConvertElement(record, journal, position, index,
                                events[position], task));
      SSI_TRY(record.WriteElement(index, element, time));
    }
  }
  if (!is_converting) {
    return {};
  }
  AddResults(record, journal, time, ledger);
  ledger.mutable_spans(0)->set_state(Span::WAITING);
  SSI_TRY(record.MarkUnsubmitted());
  return lock.Commit();
}

// ---- the queue --------------------------------------------------------------

Result<Job> ReadOldJob(const std::string& queue, const std::string& name) {
  const std::string directory = fmt::format("{}/jobs/{}", queue, name);
  Job job;
  SSI_TRY(ReadStored(directory + "/job", job));
  job.set_id(ParseNumber<std::uint32_t>(name).value_or(0));
  job.set_old_directory(directory);
  return job;
}

// A host that is alive renames its lease every few seconds.
bool HasHostEnded(const std::string& directory) {
  constexpr Nanos kLongestSilence = std::chrono::minutes(2);
  tasks::RefreshPath(directory);
  const auto info = StatFile(directory);
  if (info &&
      SystemClock().Real() - Nanos(info->modified_at) > kLongestSilence) {
    tasks::EndLease(directory);
    return true;
  }
  return !info ||
         tasks::LeaseWatch(directory).HasEnded(SystemClock(), Nanos::max());
}

bool RunsOnWorker(const std::string& queue, const std::string& name) {
  const auto journal = ReadOldJob(queue, name).and_then(OldJournal::Read);
  return journal &&
         !std::ranges::all_of(journal->Hosts().value_or(slurm::Words()),
                              [&journal](const std::string& host) {
                                return HasHostEnded(journal->run.Host(host));
                              });
}

Status ConvertJob(const std::string& queue, const std::string& name) {
  SSI_ASSIGN(const Job job, ReadOldJob(queue, name));
  SSI_ASSIGN(const OldJournal journal, OldJournal::Read(job));
  auto record = JobRecord::Find(job.id());
  if (!record && ::access((queue + "/blocked/" + name).c_str(), F_OK) != 0 &&
      std::ranges::count(journal.states, Span::WAITING) ==
          std::ssize(journal.states)) {
    return {};  // its submission has failed
  }
  record = record ? record : CreateRecord(queue, job);
  SSI_TRY(record);
  SSI_TRY(DropOldFields(*record));
  return ConvertElements(*record, journal);
}

// A request is "cancel - NAME..." or "retry MODE NAME...".
void CarryOutRequests(const std::string& directory) {
  slurm::Words names = NamesInOld(directory);
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const std::string path = directory + "/" + name;
    std::istringstream words(ReadFile(path).value_or(""));
    std::string verb;
    std::string mode;
    words >> verb >> mode;
    for (std::string word; words >> word;) {
      if (const auto job = FindJob(JobName::Parse(word).value_or(JobName()))) {
        (void)(verb == "retry"
                   ? RetryJob(*job, {mode == "-" ? "" : mode}).has_value()
                   : CancelJob(*job).has_value());
      }
    }
    ::unlink(path.c_str());
  }
  ::rmdir(directory.c_str());
}

// That release sees work only in `active`, and so never runs a job again.
Status Deactivate(const std::string& queue) {
  SSI_TRY(MakeMissingDirectories(queue + "/blocked"));
  for (const std::string& name : NamesInOld(queue + "/active")) {
    const std::string path = fmt::format("{}/active/{}", queue, name);
    if (::rename(path.c_str(), (queue + "/blocked/" + name).c_str()) != 0) {
      return FailErrno(errno, "rename {}", path);
    }
  }
  return {};
}

Status Convert(const std::string& queue) {
  const auto lease = OwnerLease::Acquire(
      queue + "/owner", {[](const std::string&) { return true; }});
  if (!lease) {
    return lease.error().code != ErrorCode::kRetry
               ? std::unexpected(lease.error())
               : Fail(ErrorCode::kRetry,
                      "{} uses them; if that is release 0.8.0, run its "
                      "`ssictl down`",
                      lease.error().message);
  }
  slurm::Words names = NamesInOld(queue + "/jobs");
  std::erase_if(names, [](const std::string& name) {
    return !ParseNumber<std::uint32_t>(name);
  });
  if (const auto busy =
          std::ranges::find_if(names, std::bind_front(RunsOnWorker, queue));
      busy != names.end()) {
    return Fail(ErrorCode::kRetry,
                "job {} still runs on a worker, which saves it when it ends",
                *busy);
  }
  SSI_TRY(Deactivate(queue));
  Status all;
  for (const std::string& name : names) {
    SSI_TRY((*lease)->Confirm());
    if (const Status one = ConvertJob(queue, name); all && !one) {
      all = std::unexpected(one.error().WithContext("job " + name));
    }
  }
  SSI_TRY(all);
  CarryOutRequests(queue + "/old-requests");
  CarryOutRequests(queue + "/requests");
  ::rmdir((queue + "/active").c_str());
  return WriteFileAtomically(queue + "/converted", "", 0600);
}

}  // namespace

void ConvertOldQueues() {
  for (const std::string& state : AllStateDirs()) {
    std::error_code missing;
    const std::string queue =
        std::filesystem::canonical(state + "/queue", missing);
    if (missing || !CheckPrivateDir(queue) ||
        (::access((queue + "/converted").c_str(), F_OK) == 0 &&
         ::access((queue + "/active").c_str(), F_OK) != 0)) {
      continue;
    }
    if (const Status converted = Convert(queue); !converted) {
      std::cerr << fmt::format(
          "warning: the jobs of ssi 0.8.0 in {} are not all taken over yet: "
          "{}\n",
          queue, converted.error().message);
    }
  }
}

}  // namespace ssi::queue
