#include "tasks/queue/old_queue.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <set>
#include <sstream>
#include <thread>

#include "base/files.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "checkpoint/undo/log/record_file.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/same_file.h"
#include "slurm/sbatch_options.h"
#include "slurm/workers/pool_file.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/accounting/reader.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/batch/outcome.h"
#include "tasks/home/batch_setup.h"
#include "tasks/lease.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"
#include "tasks/queue/job_spec.h"
#include "tasks/queue/site_facts.h"
#include "tasks/queue/slurm_jobs.h"
#include "tasks/queue/stored.h"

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

Result<GivenOptions> OptionsOfOldJob(const Job& job) {
  slurm::Words words(job.placement().begin(), job.placement().end());
  const auto add = [&words](const char* name, auto value) {
    if (value != 0) {
      words.push_back(fmt::format("--{}={}", name, value));
    }
  };
  const std::uint64_t cpus = std::uint64_t{std::max(job.ntasks(), 1U)} *
                             std::max(job.cpus_per_task(), 1U);
  add("nodes", 1);
  add("ntasks", job.ntasks());
  add("ntasks-per-node", job.ntasks_per_node());
  add("cpus-per-task", job.cpus_per_task());
  add("mem", job.is_memory_per_cpu() ? 0 : job.mib());
  add("mem-per-cpu", job.is_memory_per_cpu() ? job.mib() / cpus : 0);
  add("nice", std::max(job.nice(), 0));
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
  if (job.gpus() > 0) {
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

// Adds those that the ledger lacks.
void AddResults(const OldJournal& journal, double time, Ledger& ledger) {
  const auto generations = GenerationsOf(ledger, journal.states.size());
  for (const Span::State state : {Span::DONE, Span::FAILED, Span::CANCELLED}) {
    Positions positions;
    for (std::uint32_t position = 0; position < generations.size();
         ++position) {
      if (journal.states[position] == state && generations[position] == 0) {
        positions.push_back(position);
      }
    }
    AddSpans(ledger, positions, state, time);
  }
}

Status ImportJob(const std::string& queue, std::uint32_t id) {
  const std::string directory = fmt::format("{}/jobs/{}", queue, id);
  Job job;
  SSI_TRY(ReadStored(directory + "/job", job));
  job.set_old_directory(directory);
  SSI_ASSIGN(const OldJournal journal, OldJournal::Read(job));
  const bool is_listed =
      ::access(fmt::format("{}/blocked/{}", queue, id).c_str(), F_OK) == 0;
  if (!is_listed && std::ranges::count(journal.states, Span::WAITING) ==
                        std::ssize(journal.states)) {
    return {};  // its submission has failed
  }
  SSI_ASSIGN(const std::string script, ReadFile(directory + "/slurm_script"));
  job.mutable_slurm()->set_state_directory(DirectoryOf(queue));
  SSI_TRY(DescribeOldJob(script, job));
  job.clear_id();
  SSI_ASSIGN(JobRecord record,
             JobRecord::Create(
                 job, script,
                 fmt::format("{}-{:x}", id, batch::HashOfText(directory))));
  const double time = accounting::ReadSummary(directory)
                          .value_or(accounting::StoredBatch())
                          .batch.updated_at();
  Ledger ledger = NewLedger(Span::ON_OLD_WORKERS, 0, time);
  AddResults(journal, time, ledger);
  SSI_TRY(record.WriteLedger(ledger));
  SSI_TRY(record.MarkUnsubmitted());
  return record.Name(id);
}

// ---- stopping the queue -----------------------------------------------------

// The programs of 0.8.0 see work only in `active` and `requests`.
Status HideWork(const std::string& queue) {
  for (const auto& [from, to] :
       {std::pair("/active/", "/blocked/"), {"/requests/", "/old-requests/"}}) {
    for (const std::string& name : NamesInOld(queue + from)) {
      SSI_TRY(MakeMissingDirectories(DirectoryOf(queue + to + name)));
      if (::rename((queue + from + name).c_str(),
                   (queue + to + name).c_str()) != 0 &&
          errno != ENOENT) {
        return FailErrno(errno, "rename {}{}{}", queue, from, name);
      }
    }
  }
  return {};
}

// An owner ends when it finds another one in its lease, for which it looks
// every 3 s.
Status StopQueue(const std::string& queue) {
  SSI_TRY(HideWork(queue));
  const std::string path = queue + "/owner";
  const bool is_served = !OwnerLease::Peek(path).empty();
  std::unique_ptr<OwnerLease> lease;
  while (!lease) {
    for (const std::string& name : NamesInOld(path)) {
      if (::unlink((path + "/" + name).c_str()) != 0 && errno != ENOENT) {
        return FailErrno(errno, "remove {}", path);
      }
    }
    auto acquired = OwnerLease::Acquire(path, {});
    if (!acquired && acquired.error().code != ErrorCode::kRetry) {
      return std::unexpected(acquired.error());
    }
    lease = std::move(acquired).value_or(nullptr);
  }
  std::this_thread::sleep_for(std::chrono::seconds(is_served ? 5 : 0));
  return HideWork(queue);
}

// A worker that runs ends by itself, once it has finished or saved its tasks.
void CancelQueuedWorkers(const std::string& queue) {
  const slurm::SlurmClient slurm(ValueIn(OwnEnvironment(), "PATH"), "",
                                 std::chrono::seconds(10));
  for (const workers::PoolRecord& pool :
       workers::LoadPools(AllStateDirs()).pools) {
    const std::string marker = workers::QueueMarkerPath(WorkerDirectory(pool));
    if (ReadFile(marker).value_or("") != queue) {
      continue;
    }
    ::unlink(marker.c_str());
    for (const workers::JobRecord& job : pool.jobs()) {
      if (!job.id().empty() &&
          (pool.settings().is_automatic() || !job.after().empty())) {
        (void)slurm.Order({"scancel", "--me", "--state=PENDING", job.id()});
      }
    }
  }
}

Status TakeOver(const std::string& queue, slurm::Words& requests) {
  const auto lease =
      OwnerLease::Acquire(queue + "/new-owner", {[](const std::string&) {
                            return true;
                          }});
  if (!lease) {
    return std::unexpected(
        lease.error().WithContext("another command is doing that"));
  }
  SSI_TRY(StopQueue(queue));
  CancelQueuedWorkers(queue);
  Status all;
  for (const std::string& name : NamesInOld(queue + "/jobs")) {
    SSI_TRY((*lease)->Confirm());
    if (const auto id = ParseNumber<std::uint32_t>(name);
        id && !JobRecord::Find(*id)) {
      const Status imported = ImportJob(queue, *id);
      all = all && !imported
                ? std::unexpected(imported.error().WithContext("job " + name))
                : all;
    }
  }
  SSI_TRY(all);
  slurm::Words names = NamesInOld(queue + "/old-requests");
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/old-requests/{}", queue, name);
    requests.push_back(ReadFile(path).value_or(""));
    ::unlink(path.c_str());
  }
  ::rmdir((queue + "/requests").c_str());
  ::rmdir((queue + "/active").c_str());
  return {};
}

// ---- collecting from the old workers ----------------------------------------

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
                if (begun.contains(position) ||
                    (position < journal.states.size() &&
                     journal.states[position] == Span::WAITING &&
                     !HasEnded(task) && task.starts() > 0)) {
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

}  // namespace

std::vector<std::string> TakeOverOldQueues() {
  slurm::Words requests;
  for (const std::string& state : AllStateDirs()) {
    std::error_code missing;
    const std::string queue =
        std::filesystem::canonical(state + "/queue", missing);
    if (missing || ::access((queue + "/active").c_str(), F_OK) != 0 ||
        !CheckPrivateDir(queue)) {
      continue;
    }
    if (const Status taken = TakeOver(queue, requests); !taken) {
      std::cerr << fmt::format(
          "warning: the jobs of ssi 0.8.0 in {} are not all taken over yet: "
          "{}\n",
          queue, taken.error().message);
    }
  }
  return requests;
}

Result<bool> FinishTakeover(LedgerLock& lock) {
  if (lock.ledger().spans(0).state() != Span::ON_OLD_WORKERS) {
    return true;
  }
  const JobRecord& record = lock.record();
  const Job& job = record.job();
  SSI_ASSIGN(const OldJournal journal, OldJournal::Read(job));
  SSI_ASSIGN(const auto hosts, journal.run.path().empty()
                                   ? slurm::Words()
                                   : journal.run.HostIds());
  if (!std::ranges::all_of(hosts, [&journal](const std::string& host) {
        return HasHostEnded(journal.run.Host(host));
      })) {
    return false;
  }
  auto events = LastEventsOf(journal, hosts);
  const JobArray array = record.Array();
  for (auto& [position, task] : BegunElements(job, journal, events)) {
    SSI_TRY(lock.Renew());
    const std::uint32_t index = array.indexes[position];
    SSI_ASSIGN(const std::string run,
               MoveCheckpoints(record, journal.run, position, index));
    const auto saved =
        run.empty() ? SavedTask{}
                    : InspectSavedTask(
                          tasks::RunDirectory(run).Checkpoints(position + 1))
                          .value_or(SavedTask{});
    DescribeOldState(job, journal.states[position], events[position],
                     saved == SavedTask::kCheckpoint, task);
    ElementRecord element;
    element.set_task(task.SerializeAsString());
    element.set_attempt(journal.attempts[position]);
    element.set_run_directory(run);
    element.set_checkpoint_state(
        std::to_underlying(journal.checkpoints.Of(position + 1)));
    element.set_retry_mode(journal.retry_mode);
    element.set_used_seconds(std::max(task.run_seconds(), 0.001));
    element.set_repeats(
        job.requeue().empty() ? 0 : std::max(task.starts(), 1U) - 1);
    SSI_TRY(record.WriteElement(index, element));
    if (HasEnded(task) && journal.states[position] == Span::WAITING) {
      AddSpans(lock.ledger(), {position},
               GetState(task) == TaskState::kDone ? Span::DONE : Span::FAILED,
               InSeconds(SystemClock().Real()));
    }
  }
  // An owner that was frozen may have recorded more since the import.
  AddResults(journal, InSeconds(SystemClock().Real()), lock.ledger());
  lock.ledger().mutable_spans(0)->set_state(Span::WAITING);
  SSI_TRY(lock.Commit());
  return true;
}

void CancelOnOldWorkers(const Job& job) {
  const auto journal = OldJournal::Read(job);
  for (const std::string& host :
       journal && !journal->run.path().empty()
           ? journal->run.HostIds().value_or(slurm::Words())
           : slurm::Words()) {
    if (tasks::LeaseWatch lease(journal->run.Host(host));
        !lease.HasEnded(SystemClock(), Nanos::max())) {
      lease.Cancel();
    }
  }
}

void RemoveOldRunDirectory(const Job& job) {
  for (const std::string& name : job.old_directory().empty()
                                     ? slurm::Words()
                                     : NamesInOld(job.old_directory())) {
    if (name.starts_with("ssi-tasks-")) {
      (void)tasks::RunDirectory(job.old_directory() + "/" + name).Remove(false);
    }
  }
}

}  // namespace ssi::queue
