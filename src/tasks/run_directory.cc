#include "tasks/run_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <thread>

#include "base/clock.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/store.h"
#include "checkpoint/undo/log/segments.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/ended_run.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

bool MayBeWorthKeeping(const std::string& checkpoints) {
  return IsWorthKeeping(
      InspectSavedTask(checkpoints).value_or(SavedTask::kCheckpoint));
}

std::string KeptSpool(const std::string& checkpoints, std::size_t stream) {
  return fmt::format("{}/output.{}", checkpoints, stream + 1);
}

// Returns false if anything else remains.
bool RemoveAllBut(const std::filesystem::path& directory, auto is_kept) {
  const auto names = NamesIn(directory);
  if (!names) {
    return false;
  }
  bool is_done = true;
  bool keeps_any = false;
  for (const std::string& name : *names) {
    if (is_kept(name)) {
      keeps_any = true;
    } else {
      std::error_code error;
      std::filesystem::remove_all(directory / name, error);
      is_done = is_done && !error;
    }
  }
  return is_done &&
         (keeps_any || ::rmdir(directory.c_str()) == 0 || errno == ENOENT);
}

}  // namespace

Result<std::vector<std::string>> NamesIn(const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    names.push_back(at->path().filename());
  }
  if (error && error.value() != ENOENT) {
    return FailErrno(error.value(), "read {}", directory);
  }
  return names;
}

std::uint64_t CurrentSizeOf(const std::string& path) {
  RefreshPath(DirectoryOf(path));
  const auto file = Open(path, O_RDONLY);
  return file ? StatFile(file->get()).value_or(FileStat()).size : 0;
}

std::uint64_t DiskUsageOf(const std::string& directory) {
  constexpr std::uint64_t kBlockSize = 512;
  std::uint64_t bytes = 0;
  std::set<ino_t> linked;  // checkpoints share their packs
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    if (struct stat info{};
        ::lstat(at->path().c_str(), &info) == 0 &&
        (info.st_nlink == 1 || linked.insert(info.st_ino).second)) {
      bytes += static_cast<std::uint64_t>(info.st_blocks) * kBlockSize;
    }
  }
  return bytes;
}

std::uint64_t RunDirectory::ImageSize(std::uint64_t task) const {
  RefreshPath(Checkpoints(task));
  const auto numbers = checkpoint::CheckpointsIn(Checkpoints(task));
  return !numbers || numbers->empty()
             ? 0
             : DiskUsageOf(
                   fmt::format("{}/{}", Checkpoints(task), numbers->back()));
}

Result<RunDirectory> RunDirectory::Choose(
    const std::string& checkpoints, const std::string& working_directory) {
  const std::string name = fmt::format("ssi-tasks-{:016x}", RandomId());
  if (!checkpoints.empty()) {
    return RunDirectory(checkpoints + "/" + name);
  }
  if (const char* chosen = std::getenv("SSI_TASK_STATE");
      chosen != nullptr && *chosen != '\0') {
    return RunDirectory(std::filesystem::path(working_directory) / chosen /
                        name);
  }
  if (!ChosenStateDir().empty()) {
    SSI_ASSIGN(const std::string chosen, UseStateDir());
    return RunDirectory(chosen + "/" + name);
  }
  const auto state = StateDir();
  const bool is_usable = state && MakeMissingDirectories(*state);
  if (is_usable && checkpoint::IsOnNetworkFileSystem(*state)) {
    return RunDirectory(*state + "/" + name);
  }
  if (::access(working_directory.c_str(), W_OK) == 0) {
    return RunDirectory(working_directory + "/." + name);
  }
  if (is_usable) {
    return RunDirectory(*state + "/" + name);
  }
  return Fail(ErrorCode::kDenied,
              "direct tasks need a shared directory for their state, and {} is "
              "not writable: name one in SSI_STATE_DIR",
              working_directory);
}

std::string RunDirectory::Checkpoints(std::uint64_t task) const {
  return fmt::format("{}/{}", Saved(), task);
}

std::string RunDirectory::Failed(std::uint64_t task) const {
  return fmt::format("{}/{}", Failed(), task);
}

std::string RunDirectory::Line(std::uint64_t task) const {
  return fmt::format("{}/line-{}", path_, task);
}

std::string RunDirectory::Spool(std::uint64_t task, std::size_t stream) const {
  return fmt::format("{}/output-{}.{}", path_, task, stream + 1);
}

std::string RunDirectory::Output(const StartId& id, std::size_t stream) const {
  return fmt::format("{}.{}", Spool(id.task(), stream), id.attempt());
}

Result<std::vector<std::string>> RunDirectory::HostIds() const {
  constexpr std::string_view kPrefix = "host-";
  SSI_ASSIGN(const auto names, NamesIn(path_));
  std::vector<std::string> ids;
  for (const std::string& name : names) {
    if (name.starts_with(kPrefix)) {
      ids.push_back(name.substr(kPrefix.size()));
    }
  }
  return ids;
}

std::vector<std::string> RunDirectory::PathsOfHost(
    const std::string& id) const {
  std::vector paths = {Log(id)};  // it must not outlast its limit
  for (const std::string& name :
       NamesIn(Host(id)).value_or(std::vector<std::string>())) {
    paths.push_back(Host(id) + "/" + name);
  }
  paths.push_back(Host(id));
  return paths;
}

Result<RunDirectory::SavedCounts> RunDirectory::CountSaved() const {
  SSI_ASSIGN(const auto names, NamesIn(Saved()));
  SavedCounts counts;
  for (const std::string& name : names) {
    if (!batch::IsDisplacedData(name)) {
      SSI_ASSIGN(const SavedTask saved, InspectSavedTask(Saved() + "/" + name));
      counts.checkpoints += saved == SavedTask::kCheckpoint ? 1U : 0U;
      counts.zeros += saved == SavedTask::kZero ? 1U : 0U;
    }
  }
  return counts;
}

// The output goes last, so Revive() finds it in either place after a crash.
void RunDirectory::SetAside(std::uint64_t task) const {
  if (!MayBeWorthKeeping(Checkpoints(task))) {
    return;
  }
  if (auto store = checkpoint::Store::OpenToRead(Checkpoints(task));
      store && store->Prune(1)) {
    (void)undo::Segments(store->directory()).Prune();
  }
  ::mkdir(Failed().c_str(), 0700);
  RefreshPath(Failed());
  std::error_code unused;
  std::filesystem::remove_all(Failed(task), unused);
  if (std::rename(Checkpoints(task).c_str(), Failed(task).c_str()) == 0) {
    for (const std::size_t stream : {0U, 1U}) {
      (void)std::rename(Spool(task, stream).c_str(),
                        KeptSpool(Failed(task), stream).c_str());
    }
  }
}

void RunDirectory::RemoveSaved() const {
  RemoveAllBut(Saved(), batch::IsDisplacedData);
}

void RunDirectory::Discard(std::uint64_t task) const {
  std::error_code unused;
  std::filesystem::remove_all(Checkpoints(task), unused);
}

void RunDirectory::Dispose(const TaskEvent& end) const {
  const std::uint64_t task = end.id().task();
  if (DisposalAfter(end) == Disposal::kResume) {
    return;
  }
  if (DisposalAfter(end) == Disposal::kSetAside) {
    SetAside(task);
  }
  Discard(task);
  ::unlink(Spool(task, 0).c_str());
  ::unlink(Spool(task, 1).c_str());
}

Status RunDirectory::Revive(std::uint64_t task) const {
  for (const std::size_t stream : {0U, 1U}) {
    (void)std::rename(KeptSpool(Failed(task), stream).c_str(),
                      Spool(task, stream).c_str());
  }
  if (std::rename(Failed(task).c_str(), Checkpoints(task).c_str()) != 0) {
    return FailErrno(errno, "rename {}", Failed(task));
  }
  return {};
}

bool RunDirectory::Remove(bool keeps_zeros) const {
  const auto failed = NamesIn(Failed());
  const bool has_failed = !failed || !failed->empty();
  const auto is_kept = [has_failed](const std::string& name) {
    return name == batch::kSavedName ||
           (has_failed &&
            (name == batch::kFailedName || name == batch::kProgramsName));
  };
  const auto is_kept_in_saved = [&](const std::string& name) {
    return batch::IsDisplacedData(name) ||
           (keeps_zeros && MayBeWorthKeeping(Saved() + "/" + name));
  };
  // A host may rename its lease meanwhile. On NFS, the log of a host on this
  // node stays under another name until that has exited.
  for (int tries = 0; tries < 50; ++tries) {
    const bool is_cleared = RemoveAllBut(Saved(), is_kept_in_saved);
    if (RemoveAllBut(path_, is_kept) && is_cleared) {
      break;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(tries));
  }
  if (has_failed || keeps_zeros) {
    (void)Open(path_ + "/" + batch::kEndedName, O_WRONLY | O_CREAT, 0600);
  }
  return has_failed || keeps_zeros;
}

}  // namespace ssi::tasks
