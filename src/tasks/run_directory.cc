#include "tasks/run_directory.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "base/clock.h"
#include "base/paths.h"
#include "checkpoint/files/client_caches.h"

namespace ssi::tasks {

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

Result<std::size_t> RunDirectory::CountSaved() const {
  SSI_ASSIGN(const auto names, NamesIn(Saved()));
  return names.size();
}

void RunDirectory::RemoveCheckpoints(std::uint64_t task) const {
  std::error_code unused;
  std::filesystem::remove_all(Checkpoints(task), unused);
  ::unlink(Spool(task, 0).c_str());
  ::unlink(Spool(task, 1).c_str());
}

void RunDirectory::Remove() const {
  // A host may rename its lease meanwhile.
  std::error_code error;
  for (int tries = 0; tries < 10; ++tries) {
    std::filesystem::remove_all(path_, error);
    if (!error) {
      return;
    }
  }
}

}  // namespace ssi::tasks
