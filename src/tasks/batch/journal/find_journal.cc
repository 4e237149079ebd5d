#include "tasks/batch/journal/find_journal.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "tasks/batch/ended_run.h"
#include "tasks/batch/failed_lines.h"
#include "tasks/batch/locked_file.h"

namespace ssi::batch {

namespace {

namespace stdfs = std::filesystem;

stdfs::path Resolved(const stdfs::path& path) {
  std::error_code error;
  return stdfs::weakly_canonical(stdfs::absolute(path, error), error);
}

// Returns null if there is no journal. A journal supplies commands, so one that
// a stranger has put into a common directory must not be used.
Result<std::unique_ptr<JournalFile>> OpenJournalOf(const std::string& list) {
  const std::string path = JournalPathFor(list);
  struct stat of_journal {};
  struct stat of_list {};
  if (::stat(path.c_str(), &of_journal) != 0) {
    return nullptr;
  }
  SSI_ASSIGN(auto file, JournalFile::Open(path));
  if (::fstat(file->fd(), &of_journal) == 0 &&
      (of_journal.st_uid == ::geteuid() ||
       (::stat(list.c_str(), &of_list) == 0 &&
        of_list.st_uid == of_journal.st_uid))) {
    return file;
  }
  return Fail(ErrorCode::kDenied, "{} belongs to another user", path);
}

Status CheckReplaceable(JournalFile& file) {
  History history;
  SSI_TRY(Replay(file, history));
  const std::string directory = LiveRunDirectory(history);
  if (directory.empty()) {
    return {};
  }
  if (IsEndedRun(directory)) {
    RemoveEndedRun(directory);
    return {};
  }
  return Fail(ErrorCode::kDenied,
              "direct tasks of an earlier run may still be running or saved: "
              "add --resume to take them over, or remove {} to start afresh",
              directory);
}

Result<std::unique_ptr<JournalFile>> CreateLocked(const std::string& path) {
  SSI_ASSIGN(auto file, JournalFile::Create(path));
  if (LockPatiently(file->fd()) == EWOULDBLOCK) {
    return Fail(ErrorCode::kDenied, "another ssirun is using {}", path);
  }
  return file;
}

// Makes `path` a link to the journal in `found`, or else a new journal.
Status ReplaceJournal(const std::string& path, FoundJournal& found) {
  ::unlink(path.c_str());
  if (!found.file) {
    SSI_ASSIGN(found.file, CreateLocked(path));
    return {};
  }
  const stdfs::path target =
      Resolved(found.file->path())
          .lexically_relative(Resolved(path).parent_path());
  if (::symlink(target.c_str(), path.c_str()) != 0) {
    return FailErrno(errno, "symlink {}", path);
  }
  return {};
}

std::vector<std::string> JournalsOfCommand(const std::string& prefix) {
  std::vector<std::string> paths;
  for (const std::string& state : AllStateDirs()) {
    std::error_code error;
    for (stdfs::directory_iterator entry(state + "/commands", error), end;
         entry != end; entry.increment(error)) {
      if (entry->path().filename().string().starts_with(prefix) &&
          entry->path().extension() == ".journal" &&
          CheckTrusted(entry->path())) {
        paths.push_back(entry->path());
      }
    }
  }
  return paths;
}

// Returns no file if the journal is in use, or has just been removed.
Result<FoundJournal> ReadIfAbandoned(const std::string& path) {
  FoundJournal found;
  auto file = JournalFile::Open(path);
  if (file &&
      (::flock((*file)->fd(), LOCK_EX | LOCK_NB) == 0 ||
       errno != EWOULDBLOCK) &&
      ::access(path.c_str(), F_OK) == 0) {
    found.file = *std::move(file);
    SSI_TRY(Replay(*found.file, found.history));
  }
  return found;
}

// On this host, equal commands may run side by side. One on another host is
// more likely to have been overlooked.
Result<FoundJournal> AbandonedJournal(const std::string& prefix,
                                      JournalLeases& leases) {
  FoundJournal best;
  Status elsewhere;
  for (const std::string& path : JournalsOfCommand(prefix)) {
    if (const Status leased = leases.Acquire(path); !leased) {
      elsewhere = leased.error().code == ErrorCode::kRetry ? elsewhere : leased;
      continue;
    }
    SSI_ASSIGN(FoundJournal found, ReadIfAbandoned(path));
    if (found.history.lines() > 0 && LiveRunDirectory(best.history).empty()) {
      leases.Release(best.file ? best.file->path() : "");
      best = std::move(found);
    } else {
      leases.Release(path);
    }
  }
  SSI_TRY(best.file ? Status() : elsewhere);
  return best;
}

}  // namespace

std::string JournalPathFor(const std::string& list) {
  const stdfs::path path(list);
  // The lists X and X.failed must not get the same name.
  const std::string name = path.extension() == ".failed"
                               ? path.stem().string() + ".journal"
                               : path.filename().string() + ".list-journal";
  return path.parent_path() / ("." + name);
}

std::string ListName(const JournalFile& journal, const std::string& list) {
  return list.empty() ? ""
                      : Resolved(list).lexically_relative(
                            Resolved(journal.path()).parent_path());
}

std::string BootOfJournal() {
  const std::string id = BootId();
  return id.empty() ? "unknown" : id.substr(0, id.find('\n'));
}

Status Replay(JournalFile& file, History& history) {
  SSI_TRY(file.Read(
      [&](std::string_view record) { return history.Apply(record); }));
  history.OnBoot(BootOfJournal());
  return {};
}

std::string LiveRunDirectory(const History& history) {
  const std::string& path = history.run_directory();
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT ? "" : path;
}

Status LeaseJournalOf(const std::string& list, bool continues,
                      JournalLeases& leases) {
  std::error_code error;
  const stdfs::path path = stdfs::absolute(JournalPathFor(list), error);
  SSI_TRY(leases.Acquire(Resolved(path.parent_path()) / path.filename(), list));
  return continues ? leases.Acquire(Resolved(path), list) : Status();
}

Result<FoundJournal> FindSourceJournal(const std::string& task_file,
                                       const Warn& warn) {
  auto file = OpenJournalOf(task_file);
  if (file && !*file) {
    return FoundJournal();
  }
  if (!file || LockPatiently((*file)->fd()) == EWOULDBLOCK) {
    warn(fmt::format(
        "{} may not list all unfinished lines: {}", task_file,
        file ? "its batch is still running" : file.error().message));
    return FoundJournal();
  }
  History history(ListName(**file, task_file));
  SSI_TRY(Replay(**file, history));
  if (history.runs() > 0 && history.source().number == 0) {
    return FoundJournal();  // a link to a journal that has been replaced
  }
  return FoundJournal{*std::move(file), std::move(history)};
}

Result<FoundJournal> JournalForList(const std::string& list, bool resume,
                                    FoundJournal source, const Warn& warn) {
  const std::string path = JournalPathFor(list);
  if (source.file && Resolved(path) == Resolved(source.file->path())) {
    return source;
  }
  auto own = OpenJournalOf(list);
  if (own && *own) {
    if (resume && LiveRunDirectory(source.history).empty()) {
      if (LockPatiently((*own)->fd()) == EWOULDBLOCK) {
        return Fail(
            ErrorCode::kDenied,
            "another ssirun is using {}: are these lines already running?",
            path);
      }
      FoundJournal found{*std::move(own), {}};
      SSI_TRY(Replay(*found.file, found.history));
      return found;
    }
    SSI_TRY(CheckReplaceable(**own));
    own->reset();
  }
  const Status made =
      own ? ReplaceJournal(path, source) : std::unexpected(own.error());
  if (!made && resume && !source.file) {
    return std::unexpected(
        made.error().WithContext("--resume needs a journal"));
  }
  if (!made) {
    warn(fmt::format(
        "no journal is kept, so {} will be incomplete after a crash: {}", list,
        made.error().message));
  }
  return source;
}

Result<FoundJournal> JournalForCommand(const std::string& line, bool resume,
                                       JournalLeases& leases) {
  FoundJournal found;
  const auto state = UseStateDir();
  if (!state) {
    return found;
  }
  const std::string directory = *state + "/commands";
  std::error_code error;
  const std::string prefix = fmt::format(
      "{:016x}-",
      HashOfText(stdfs::current_path(error).string() + '\0' + line));
  if (resume) {
    SSI_ASSIGN(found, AbandonedJournal(prefix, leases));
  }
  if (!found.file) {
    const std::string path =
        fmt::format("{}/{}{:016x}.journal", directory, prefix, RandomId());
    auto file = CreateLocked(path);
    if (!file && MakeMissingDirectories(*state) &&
        MakeMissingDirectories(directory)) {
      file = CreateLocked(path);
    }
    found.file = std::move(file).value_or(nullptr);
  }
  return found;
}

}  // namespace ssi::batch
