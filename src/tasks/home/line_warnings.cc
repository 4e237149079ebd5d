#include "tasks/home/line_warnings.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/shell_words.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

constexpr std::size_t kMaxRememberedPaths = 10'000;

}  // namespace

std::vector<std::string> LineWarnings::Check(const batch::Task& task) {
  std::vector<std::string> warnings;
  for (const Kind kind : {Kind::kCommonAppend, Kind::kLocalPath}) {
    if (reported_.contains(kind)) {
      continue;
    }
    std::string warning =
        kind == Kind::kCommonAppend ? CheckAppends(task) : CheckPaths(task);
    if (!warning.empty()) {
      reported_.insert(kind);
      warnings.push_back(std::move(warning));
    }
  }
  return warnings;
}

std::string LineWarnings::CheckAppends(const batch::Task& task) {
  const auto words = batch::SplitShellWords(task.line);
  bool has_left_directory = false;
  for (std::size_t i = 1;
       i < words.size() && appended_.size() < kMaxRememberedPaths; ++i) {
    const batch::ShellWord& before = words[i - 1];
    const std::string name =
        words[i].text.substr(words[i].text.starts_with("./") ? 2 : 0);
    has_left_directory = has_left_directory || before.text == "cd";
    const bool appends = before.is_operator ? before.text.ends_with(">>")
                                            : i > 1 && before.text == "-a" &&
                                                  words[i - 2].text == "tee";
    const bool may_differ =
        name.contains("$$") || name.contains("SSI_TASK") ||
        name.contains("DISBATCH_") || name.ends_with('$') ||
        (has_left_directory && name.find_first_of("/~$.") != 0);
    if (!appends || may_differ || name.starts_with("/dev/")) {
      continue;
    }
    const auto [first_id, first] =
        appended_.try_emplace(name, task.id, task.line_number).first->second;
    if (first_id != task.id) {
      return fmt::format(
          "lines {} and {} both append to {}, and NFS loses appends from "
          "different nodes; print the data and redirect the output of ssirun "
          "instead",
          first, task.line_number, name);
    }
  }
  return "";
}

// Whether tasks could write there, each node to its own disk.
bool LineWarnings::IsLocalScratch(std::string directory) const {
  if (IsTemporaryPath(directory)) {
    return true;
  }
  while (directory != "/" && !StatFile(directory)) {
    directory = DirectoryOf(directory);
  }
  const auto is_beside = [mount =
                              StatFile(directory).value_or(FileStat()).mount](
                             const std::string& checked) {
    return StatFile(checked).value_or(FileStat()).mount == mount;
  };
  return directory != "/" && !IsInOrBelow(directory, "/dev") &&
         !IsInOrBelow(directory, "/proc") &&
         ::access(directory.c_str(), W_OK) == 0 &&
         !is_beside(caller_.working_directory) &&
         !checkpoint::IsOnNetworkFileSystem(directory);
}

std::string LineWarnings::CheckPaths(const batch::Task& task) {
  for (std::string path : PathWords(task.line, caller_.home)) {
    if (has_private_tmp_ && path.starts_with("../")) {
      path = (std::filesystem::path(caller_.working_directory) / path)
                 .lexically_normal();
    }
    if (!path.starts_with('/') ||
        IsInOrBelow(path, caller_.working_directory) ||
        IsInOrBelow(path, caller_.home) ||
        std::ranges::contains(caller_.programs, DirectoryOf(path))) {
      continue;
    }
    const bool is_new = checked_.size() < kMaxRememberedPaths &&
                        checked_.insert(DirectoryOf(path)).second;
    if (IsTemporaryPath(path) ||
        (is_new && IsLocalScratch(DirectoryOf(path)))) {
      return fmt::format("{} names {}, {}", task.Name(), path,
                         has_private_tmp_ && IsTemporaryPath(path)
                             ? "which is private to a task under --checkpoint, "
                               "and removed when it ends"
                             : "which is on a local disk: a direct task uses "
                               "that of its own node");
    }
  }
  return "";
}

}  // namespace ssi::tasks
