#include "checkpoint/store/layout.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "base/files.h"
#include "base/path_names.h"
#include "base/unique_fd.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {
namespace {

constexpr const char* kNestedStore = "/.ssi-checkpoints";
constexpr const char* kFinishedMarker = "/ended";
constexpr std::string_view kTemporaryTag = "ssi-";
// The manifest is last, so that an interrupted removal is resumed.
constexpr std::array<std::string_view, 4> kCheckpointEntries = {
    kImagesName, kFilesName, kPagesName, kManifestName};

bool EntryExists(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0;
}

bool IsLeftover(const std::string& store, const std::string& name) {
  const auto dot = name.find('.', 1);
  if (name[0] != '.' || dot == std::string::npos ||
      !ParseNumber<unsigned>(name.substr(1, dot - 1))) {
    return false;
  }
  const std::string suffix = name.substr(dot + 1);
  if (suffix.starts_with(kTemporaryTag)) {
    return true;
  }
  // The names that releases up to 0.2 used prove nothing by themselves.
  const std::string path = store + "/" + name;
  return suffix == "images"
             ? EntryExists(path + "/inventory.img")
             : (suffix == "old" || ParseNumber<unsigned>(suffix)) &&
                   EntryExists(path + "/" + kImagesName);
}

bool HasConflictingNames(const std::string& directory) {
  const std::string programs = directory + "/" + kProgramsName;
  const auto kept = NamesIn(programs);
  const bool is_taken =
      EntryExists(directory + "/lock") ||
      EntryExists(directory + kFinishedMarker) ||
      (kept ? !kept->empty() : kept.error().sys_errno == ENOTDIR);
  // Every store begins with this file, even one that is being created now.
  return is_taken && !EntryExists(programs + "/hashes");
}

bool ContainsAnyOf(const std::string& directory,
                   const std::vector<std::string>& others) {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(directory, error);
  return !error && std::ranges::any_of(others, [&](const std::string& other) {
    return IsInOrBelow(std::filesystem::weakly_canonical(other, error), real);
  });
}

}  // namespace

std::string FindStore(const std::string& directory) {
  const std::string nested = directory + kNestedStore;
  return EntryExists(nested) ? nested : directory;
}

std::string ChooseStore(const std::string& directory,
                        const std::vector<std::string>& job_directories) {
  const auto numbers = CheckpointsIn(directory);
  const bool is_in_use =
      numbers && !numbers->empty() && !IsJobFinished(directory);
  return !is_in_use && (ContainsAnyOf(directory, job_directories) ||
                        HasConflictingNames(directory))
             ? directory + kNestedStore
             : FindStore(directory);
}

bool IsCheckpoint(const std::string& path) {
  constexpr std::string_view kStart = "ssi-checkpoint ";
  std::string start(kStart.size(), '\0');
  const auto manifest = Open(path + "/" + kManifestName, O_RDONLY | O_NONBLOCK);
  return (manifest && ReadAll(manifest->get(), start.data(), start.size()) &&
          start == kStart) ||
         EntryExists(fmt::format("{}/{}/inventory.img.zst", path, kImagesName));
}

Result<std::vector<unsigned>> CheckpointsIn(const std::string& store) {
  SSI_ASSIGN(const auto names, NamesIn(store));
  std::vector<unsigned> numbers;
  for (const auto& name : names) {
    const auto number = ParseNumber<unsigned>(name);
    if (number && std::to_string(*number) == name &&
        IsCheckpoint(store + "/" + name)) {
      numbers.push_back(*number);
    }
  }
  std::ranges::sort(numbers);
  return numbers;
}

Status RemoveCheckpoint(const std::string& store, unsigned number) {
  const std::string path = fmt::format("{}/{}", store, number);
  SSI_ASSIGN(const auto names, NamesIn(path));
  const bool is_all_ours =
      std::ranges::all_of(names, [](std::string_view name) {
        return std::ranges::contains(kCheckpointEntries, name);
      });
  if (std::error_code unused;
      is_all_ours || std::filesystem::is_symlink(path, unused)) {
    // Rename first, so that the numbered directory is never incomplete.
    const std::string old = TemporaryPath(store, number, "old");
    SSI_TRY(RemoveDirectory(old));
    return ::rename(path.c_str(), old.c_str()) == 0
               ? RemoveDirectory(old)
               : FailErrno(errno, "remove {}", path);
  }
  for (const std::string_view name : kCheckpointEntries) {
    SSI_TRY(RemoveDirectory(fmt::format("{}/{}", path, name)));
  }
  return {};
}

std::string TemporaryPath(const std::string& store, unsigned number,
                          std::string_view purpose) {
  return fmt::format("{}/.{}.{}{}", store, number, kTemporaryTag, purpose);
}

Status RemoveLeftovers(const std::string& store) {
  SSI_ASSIGN(const auto names, NamesIn(store));
  for (const auto& name : names) {
    if (IsLeftover(store, name)) {
      SSI_TRY(RemoveDirectory(store + "/" + name));
    }
  }
  return {};
}

bool IsJobFinished(const std::string& store) {
  struct stat info{};
  return ::lstat((store + kFinishedMarker).c_str(), &info) == 0 &&
         S_ISREG(info.st_mode) && info.st_size == 0;
}

void MarkJobFinished(const std::string& store) {
  (void)Open(store + kFinishedMarker, O_WRONLY | O_CREAT | O_EXCL, 0600);
}

void MarkJobUnfinished(const std::string& store) {
  if (IsJobFinished(store)) {
    ::unlink((store + kFinishedMarker).c_str());
  }
}

}  // namespace ssi::checkpoint
