#include "tasks/submitted/job_record.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <set>

#include "base/clock.h"
#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "checkpoint/files/kept_programs.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/named_paths.h"
#include "tasks/run_directory.h"
#include "tasks/submitted/stored.h"

namespace ssi::queue {

namespace {

constexpr const char* kMarks = "/unsubmitted";
constexpr const char* kLedgerFile = "/ledger";
constexpr const char* kJobFile = "/job";
constexpr const char* kScriptFile = "/slurm_script";
constexpr const char* kElementFile = "/record";

std::string TokenOf(const std::string& directory) {
  return directory.substr(directory.rfind('/') + 1);
}

std::vector<std::string> NamesBelow(const std::string& directory) {
  return tasks::NamesIn(directory).value_or(std::vector<std::string>());
}

// Adds the copy that the record itself names.
Result<JobRecord> OpenWithCopy(const std::string& records,
                               const std::string& token) {
  SSI_TRY(CheckPrivateDir(records));
  SSI_ASSIGN(const JobRecord first, JobRecord::Open({records + "/" + token}));
  return JobRecord::Open(
      {first.directories().front(),
       fmt::format("{}{}/{}", first.job().slurm().state_directory(),
                   kSubmittedJobs, token)});
}

// The home directory's come first, so that a record's first copy is found
// first.
std::vector<std::string> RecordDirectories() {
  std::vector<std::string> directories = AllStateDirs();
  std::ranges::stable_partition(
      directories, [home = StateDir().value_or("")](const std::string& one) {
        return one == home;
      });
  for (std::string& directory : directories) {
    directory += kSubmittedJobs;
  }
  return directories;
}

// `list` is the subdirectory that has their tokens.
std::vector<JobRecord> OpenListed(const char* list) {
  std::vector<JobRecord> records;
  std::set<std::string> tokens;
  for (const std::string& directory : RecordDirectories()) {
    for (const std::string& name : NamesBelow(directory + list)) {
      if (!name.starts_with("job-") || tokens.contains(name)) {
        continue;
      }
      if (auto record = OpenWithCopy(directory, name);
          record && record->job().id() != 0) {
        tokens.insert(name);
        records.push_back(*std::move(record));
      }
    }
  }
  std::ranges::sort(records, {}, [](const JobRecord& record) {
    return record.job().submitted_at();
  });
  return records;
}

// The elements of a job with an id of ssi's own have the following ids.
std::uint32_t FirstIdAtOrBelow(const std::string& directory, std::uint32_t id) {
  std::uint32_t best = 0;
  for (const std::string& name : NamesBelow(directory)) {
    if (const auto other = ParseNumber<std::uint32_t>(name);
        other && IsOwnId(*other) && *other <= id) {
      best = std::max(best, *other);
    }
  }
  return best;
}

Status WriteNewRecord(const std::string& directory, const Job& job,
                      const std::string& script) {
  SSI_TRY(MakePrivateDir(DirectoryOf(directory)));
  SSI_TRY(MakeMissingDirectories(directory + "/elements"));
  SSI_TRY(WriteFileAtomically(directory + kScriptFile, script, 0700));
  SSI_TRY(WriteStored(directory + kJobFile, job));
  SSI_TRY(SyncEntries(directory));
  return SyncEntries(DirectoryOf(directory));
}

constexpr const char* kCommonPrograms = "/programs";

// The next step of a workflow is likely to need them again.
void RemoveUnusedPrograms(const std::string& records) {
  checkpoint::KeptPrograms::RemoveUnlinked(records + kCommonPrograms,
                                           std::chrono::hours(1));
}

}  // namespace

Result<JobRecord> JobRecord::Create(Job job, const std::string& script,
                                    std::string token) {
  const std::string name = fmt::format(
      "{}/job-{}", kSubmittedJobs,
      token.empty() ? fmt::format("{:016x}", RandomId()) : std::move(token));
  JobRecord record;
  record.job_ = std::move(job);
  const std::string& state = record.job_.slurm().state_directory();
  std::error_code ignored;
  // A full home directory is no obstacle.
  if (const std::string home = StateDir().value_or(state);
      home != state && !std::filesystem::equivalent(home, state, ignored)) {
    if (WriteNewRecord(home + name, record.job_, script)) {
      record.directories_.push_back(home + name);
    } else {
      std::filesystem::remove_all(home + name, ignored);
    }
  }
  record.directories_.push_back(state + name);
  if (const Status written = WriteNewRecord(state + name, record.job_, script);
      !written) {
    record.Remove();
    return std::unexpected(written.error());
  }
  return record;
}

Result<JobRecord> JobRecord::Open(std::vector<std::string> directories) {
  JobRecord record;
  record.directories_ = std::move(directories);
  const auto repeated = std::ranges::unique(record.directories_);
  record.directories_.erase(repeated.begin(), repeated.end());
  Status read = Fail(ErrorCode::kInvalid, "a job needs a record");
  for (const std::string& directory : record.directories_) {
    tasks::RefreshPath(directory);
    if (read = ReadStored(directory + kJobFile, record.job_); read) {
      return record;
    }
  }
  return std::unexpected(read.error());
}

Result<JobRecord> JobRecord::Find(std::uint32_t id) {
  for (const std::string& directory : RecordDirectories()) {
    tasks::RefreshPath(directory);
    if (const std::string token = TargetOf(fmt::format("{}/{}", directory, id));
        !token.empty()) {
      return OpenWithCopy(directory, token);
    }
    const std::uint32_t first =
        IsOwnId(id) ? FirstIdAtOrBelow(directory, id) : 0;
    if (auto record = OpenWithCopy(
            directory, TargetOf(fmt::format("{}/{}", directory, first)));
        record && id - first < record->Array().indexes.size()) {
      return record;
    }
  }
  return Fail(ErrorCode::kInvalid, "there is no job {} (see ssictl tasks)", id);
}

std::vector<JobRecord> JobRecord::All() {
  return OpenListed("");
}

std::vector<JobRecord> JobRecord::Unsubmitted() {
  return OpenListed(kMarks);
}

// A job may exist although sbatch has failed, and then its runner names it.
void JobRecord::RemoveLeftovers() {
  constexpr double kLongestWait = 30 * 86400;
  for (const std::string& directory : RecordDirectories()) {
    RemoveUnusedPrograms(directory);
    for (const std::string& name : NamesBelow(directory)) {
      const std::string path = directory + "/" + name;
      if (ParseNumber<std::uint32_t>(name) &&
          ::access(path.c_str(), F_OK) != 0 && errno == ENOENT) {
        ::unlink(path.c_str());
      } else if (const auto record = name.starts_with("job-")
                                         ? Open({path})
                                         : Fail(ErrorCode::kInvalid, "");
                 record && record->job_.id() == 0 &&
                 InSeconds(SystemClock().Real()) >
                     record->job_.submitted_at() + kLongestWait) {
        record->Remove();
      }
    }
  }
}

Status JobRecord::Name(std::uint32_t id) {
  Job named = job_;
  named.set_id(id);
  named.set_named_at(InSeconds(SystemClock().Real()));
  SSI_TRY(Update(std::move(named)));
  Link(id);
  return {};
}

void JobRecord::Link(std::uint32_t id) const {
  for (const std::string& directory : directories_) {
    const std::string link = fmt::format("{}/{}", DirectoryOf(directory), id);
    const std::string draft = fmt::format("{}.{:x}", link, RandomId());
    if (::symlink(TokenOf(directory).c_str(), draft.c_str()) == 0) {
      (void)::rename(draft.c_str(), link.c_str());
    }
  }
}

Status JobRecord::Reload() {
  SSI_ASSIGN(JobRecord stored, Open(directories_));
  if (stored.job_.revision() > job_.revision()) {
    job_ = std::move(stored.job_);
  }
  return {};
}

Status JobRecord::Update(Job job) {
  job_ = std::move(job);
  return WriteCopies(kJobFile, job_);
}

// One copy is enough. Each writer has a draft of its own, since the first runs
// of a job may name it while ssibatch does.
Status JobRecord::WriteCopies(
    const char* name, const google::protobuf::MessageLite& message) const {
  Status any = Fail(ErrorCode::kInvalid, "a job needs a record");
  for (const std::string& directory : directories_) {
    const std::string draft =
        fmt::format("{}/draft-{:x}", directory, RandomId());
    Status written = WriteStored(draft, message);
    if (written && ::rename(draft.c_str(), (directory + name).c_str()) != 0) {
      written = FailErrno(errno, "write {}{}", directory, name);
    }
    written = written ? SyncEntries(directory) : written;
    any = any ? any : written;
  }
  return any;
}

Status JobRecord::MarkUnsubmitted() const {
  Status any = Fail(ErrorCode::kInvalid, "a job needs a record");
  for (const std::string& directory : directories_) {
    const std::string marks = DirectoryOf(directory) + kMarks;
    Status marked = MakeMissingDirectories(marks);
    marked =
        marked ? WriteFileAtomically(marks + "/" + TokenOf(directory), "", 0600)
               : marked;
    any = any ? any : marked;
  }
  return any;
}

void JobRecord::Unmark() const {
  for (const std::string& directory : directories_) {
    ::unlink(fmt::format("{}{}/{}", DirectoryOf(directory), kMarks,
                         TokenOf(directory))
                 .c_str());
  }
}

// A job that Slurm has accepted whole has no such file.
Result<Ledger> JobRecord::ReadLedger() const {
  Ledger newest = NewLedger(Span::SUBMITTED, job_.id(),
                            std::max(job_.submitted_at(), job_.named_at()));
  Status failure;
  for (const std::string& directory : directories_) {
    tasks::RefreshPath(directory);
    Ledger copy;
    if (const Status read = ReadStored(directory + kLedgerFile, copy); !read) {
      failure = read.error().sys_errno == ENOENT ? failure : read;
    } else if (copy.version() > newest.version()) {
      newest = std::move(copy);
    }
  }
  SSI_TRY(newest.version() > 0 ? Status() : failure);
  return newest;
}

Status JobRecord::WriteLedger(Ledger& ledger) const {
  ledger.set_version(ledger.version() + 1);
  return WriteCopies(kLedgerFile, ledger);
}

JobArray JobRecord::Array() const {
  return JobArray::Parse(job_.array()).value_or(JobArray());
}

void JobRecord::Remove() const {
  Unmark();
  for (const std::string& directory : directories_) {
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  }
}

std::string JobRecord::Script() const {
  const std::string first = directories_.front() + kScriptFile;
  return ::access(first.c_str(), R_OK) == 0 ? first
                                            : directories_.back() + kScriptFile;
}

std::string JobRecord::ElementDirectory(std::uint32_t index) const {
  const auto below = [index](const std::string& directory) {
    return fmt::format("{}/elements/{}", directory, index);
  };
  for (const std::string& directory : directories_) {
    tasks::RefreshPath(below(directory));
    if (::access(below(directory).c_str(), F_OK) == 0) {
      return below(directory);
    }
  }
  const bool can_write =
      ::access((directories_.front() + "/elements").c_str(), W_OK) == 0;
  return below(can_write ? directories_.front() : directories_.back());
}

std::string JobRecord::Checkpoints() const {
  return fmt::format("{}{}/checkpoints/{}", job_.slurm().state_directory(),
                     kSubmittedJobs, TokenOf(directories_.front()));
}

std::string JobRecord::CheckpointDirectory(std::uint32_t index) const {
  return fmt::format("{}/{}", Checkpoints(), index);
}

Status JobRecord::JoinCommonPrograms() const {
  return checkpoint::KeptPrograms::Join(
      Programs(),
      job_.slurm().state_directory() + kSubmittedJobs + kCommonPrograms);
}

bool JobRecord::ReleasePrograms() const {
  const auto names = tasks::NamesIn(Checkpoints());
  if (!names || std::ranges::any_of(*names, [](const std::string& name) {
        return name != "programs";
      })) {
    return false;
  }
  std::error_code ignored;
  if (std::filesystem::remove_all(Programs(), ignored) > 0) {
    RemoveUnusedPrograms(job_.slurm().state_directory() + kSubmittedJobs);
  }
  ::rmdir(Checkpoints().c_str());
  return true;
}

std::vector<std::uint32_t> JobRecord::Indexes() const {
  std::set<std::uint32_t> indexes;
  for (const std::string& directory : directories_) {
    for (const std::string& name : NamesBelow(directory + "/elements")) {
      if (const auto index = ParseNumber<std::uint32_t>(name)) {
        indexes.insert(*index);
      }
    }
  }
  return {indexes.begin(), indexes.end()};
}

Result<ElementRecord> JobRecord::ReadElement(std::uint32_t index) const {
  ElementRecord element;
  const Status read =
      ReadStored(ElementDirectory(index) + kElementFile, element);
  SSI_TRY(read || read.error().sys_errno == ENOENT ? Status() : read);
  return element;
}

Status JobRecord::WriteElement(std::uint32_t index, ElementRecord element,
                               std::optional<double> time) const {
  const std::string directory = ElementDirectory(index);
  element.set_updated_at(time.value_or(InSeconds(SystemClock().Real())));
  SSI_TRY(MakeMissingDirectories(directory));
  SSI_TRY(WriteStored(directory + kElementFile, element));
  return SyncEntries(directory);
}

accounting::Task TaskOf(const ElementRecord& element) {
  accounting::Task task;
  if (!task.ParseFromString(element.task()) || task.state().empty()) {
    PutState(task, accounting::TaskState::kWaiting);
  }
  return task;
}

void ForgetCheckpoints(ElementRecord& element) {
  using enum batch::CheckpointState;
  if (element.checkpoint_state() == std::to_underlying(kSaved)) {
    element.set_checkpoint_state(std::to_underlying(kSetAside));
  }
  element.clear_run_directory();
}

bool WasCutShort(const accounting::Task& task) {
  return HasEnded(task) && !task.exited() &&
         task.exit_status() == 128 + SIGTERM;
}

void PrepareRetry(ElementRecord& element, const std::string& mode) {
  accounting::Task task = TaskOf(element);
  const bool has_set_aside =
      !element.run_directory().empty() &&
      !NamesBelow(tasks::RunDirectory(element.run_directory()).Failed())
           .empty();
  element.set_resumes(has_set_aside && mode != "start-over" &&
                      (!HasEnded(task) || WasCutShort(task)));
  if (HasEnded(task) || element.resumes()) {
    element.set_attempt(element.attempt() + 1);
    if (!element.resumes() && mode != "from-checkpoint" && mode != "as-is") {
      task.clear_checkpointed_at();
    }
    element.clear_used_seconds();
  }
  element.set_retry_mode(mode);
  element.clear_penalty();
  element.clear_repeats();
  element.clear_runs();
  element.clear_has_had_grace();
  element.clear_starts_over();
  element.clear_has_run_out_of_memory();
  element.clear_is_delivered();
  element.clear_limits();
  element.clear_has_asked_accounting();
  element.clear_predecessor();
  PutState(task, accounting::TaskState::kWaiting);
  task.clear_cause();
  task.clear_exited();
  element.set_task(task.SerializeAsString());
}

}  // namespace ssi::queue
