#include "tasks/run_directory.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <thread>

#include "base/clock.h"
#include "base/paths.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/store/layout.h"

namespace ssi::tasks {

namespace {

bool IsDisplacedData(const std::string& name) {
  return name.ends_with(".rolled-back");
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
              "not writable: name one in SSI_TASK_STATE",
              working_directory);
}

std::string RunDirectory::Checkpoints(std::uint64_t task) const {
  return fmt::format("{}/{}", Saved(), task);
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

Result<std::size_t> RunDirectory::CountSaved() const {
  SSI_ASSIGN(const auto names, NamesIn(Saved()));
  std::size_t count = 0;
  for (const std::string& name : names) {
    if (!IsDisplacedData(name)) {
      SSI_ASSIGN(const auto numbers,
                 checkpoint::CheckpointsIn(Saved() + "/" + name));
      count += numbers.empty() ? 0U : 1U;
    }
  }
  return count;
}

void RunDirectory::RemoveCheckpoints(std::uint64_t task) const {
  std::error_code unused;
  std::filesystem::remove_all(Checkpoints(task), unused);
  ::unlink(Spool(task, 0).c_str());
  ::unlink(Spool(task, 1).c_str());
}

void RunDirectory::Remove() const {
  // A host may rename its lease meanwhile. On NFS, the log of a host on this
  // node stays under another name until that has exited.
  for (int tries = 0; tries < 50; ++tries) {
    const bool is_cleared = RemoveAllBut(Saved(), IsDisplacedData);
    if (RemoveAllBut(path_,
                     [](const std::string& name) { return name == "saved"; }) &&
        is_cleared) {
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(tries));
  }
}

}  // namespace ssi::tasks
