#include "tasks/home/sharing.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "base/path_names.h"
#include "base/paths.h"
#include "base/wording.h"
#include "checkpoint/files/local_files.h"
#include "fs/shared/same_file.h"
#include "proto/message.h"
#include "tasks/job/variables.h"
#include "tasks/named_paths.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

namespace {

constexpr std::chrono::seconds kInquiryLimit{20};

// `skipped` is left out of the search.
std::string FindInPath(const std::string& name, const CallerPaths& caller,
                       const std::string& skipped = "") {
  for (const std::string& directory : caller.programs) {
    std::string path = directory + "/" + name;
    if (directory != skipped && ::access(path.c_str(), X_OK) == 0) {
      return path;
    }
  }
  return "";
}

FileNeed NeedOfDirectory(const std::string& path) {
  return ::access(path.c_str(), W_OK) == 0
             ? FileNeed{AskedFile::SAME, W_OK | X_OK}
             : FileNeed{AskedFile::THERE, X_OK};
}

// A task can outlast both this node and the caller's own allocation.
bool MayShareTmpdir(const Environment& environment, const CallerPaths& caller) {
  const std::string path = ValueIn(environment, "TMPDIR");
  std::error_code error;
  const std::string real = std::filesystem::canonical(path, error);
  return path.starts_with('/') && path != caller.home &&
         ::access((path + "/.").c_str(), W_OK) == 0 &&
         (!IsTemporaryPath(real) ||
          (IsTemporaryPath(DirectoryOf(real)) &&
           IsTemporaryPath(caller.working_directory))) &&
         !checkpoint::IsOnOtherLocalDisk(path) &&
         !HasJobId(path, ValueIn(environment, "SLURM_JOB_ID")) &&
         !HasJobId(path, ValueIn(environment, "PBS_JOBID"));
}

}  // namespace

Result<CallerPaths> CallerPaths::Read() {
  std::error_code error;
  const std::string directory = std::filesystem::current_path(error);
  if (error) {
    return FailErrno(error.value(), "find the working directory");
  }
  CallerPaths caller;
  caller.working_directory = directory;
  caller.home = HomeDir().value_or("");
  const Environment environment = WithoutJobVariables(OwnEnvironment());
  if (MayShareTmpdir(environment, caller)) {
    caller.tmpdir = ValueIn(environment, "TMPDIR");
  }
  std::istringstream entries(ValueIn(environment, "PATH"));
  for (std::string entry; std::getline(entries, entry, ':');) {
    if (entry.starts_with('/')) {
      caller.programs.push_back(entry);
    }
  }
  return caller;
}

Result<std::shared_ptr<SharingCheck>> SharingCheck::Begin(
    const CallerPaths& caller, const std::string& run_directory) {
  FileInquiry::Needs needs;
  for (const std::string& directory : caller.programs) {
    if (::access(directory.c_str(), X_OK) == 0) {
      needs[directory] = {AskedFile::THERE, X_OK};
    }
  }
  if (caller.home.starts_with('/')) {
    // Many clusters mount it read-only on their compute nodes.
    needs[caller.home] = {NeedOfDirectory(caller.home).need, 0};
  }
  if (!caller.tmpdir.empty()) {
    needs[caller.tmpdir] = NeedOfDirectory(caller.tmpdir);
  }
  std::vector<std::string> required = {caller.working_directory, run_directory};
  for (const std::string& directory : required) {
    needs[directory] = NeedOfDirectory(directory);
  }
  SSI_ASSIGN(FileInquiry inquiry, FileInquiry::Begin(needs, kInquiryLimit));
  return std::make_shared<SharingCheck>(std::move(inquiry), std::move(required),
                                        caller.tmpdir);
}

Result<SharingCheck::Verdict> SharingCheck::Judge(
    const std::string& answer) const {
  FileAnswer parsed;
  SSI_TRY(proto::DecodeMessage(std::as_bytes(std::span(answer)), parsed));
  SSI_ASSIGN(const auto unseen, inquiry_.FindUnseen(parsed, kInquiryLimit));
  for (const std::string& path : required_) {
    const auto found =
        std::ranges::find(unseen, path, &FileInquiry::Unseen::path);
    if (found != unseen.end()) {
      return Fail(ErrorCode::kDenied, "it {} {} ({})",
                  found->state == SeenFile::NO_ACCESS ? "cannot write to"
                                                      : "does not share",
                  path,
                  path == required_.front()
                      ? fmt::format("work in a shared directory{}",
                                    AdviceFor(Remedy::kRunAtHome))
                      : fmt::format("name a shared directory with {}",
                                    AdviceFor(Remedy::kStateDirectory)));
    }
  }
  Verdict verdict{{}, !tmpdir_.empty()};
  for (const auto& one : unseen) {
    if (one.path == tmpdir_) {
      verdict.has_tmpdir = false;
    } else {
      verdict.lacking.push_back(one.path);
    }
  }
  return verdict;
}

std::string UnsharedPathOf(const std::string& line, const CallerPaths& caller,
                           const std::vector<std::string>& unshared) {
  for (const std::string& word : unshared.empty()
                                     ? std::vector<std::string>()
                                     : PathWords(line, caller.home)) {
    const bool is_name = !word.contains('/') && !word.starts_with('.');
    for (const std::string& directory : unshared) {
      if (IsInOrBelow(word, directory) &&
          !IsInOrBelow(word, caller.working_directory)) {
        return word;
      }
      std::string program = directory + "/" + word;
      if (is_name && directory != caller.home &&
          ::access(program.c_str(), X_OK) == 0 &&
          FindInPath(word, caller) == program) {
        return program;
      }
    }
  }
  return "";
}

std::string RiskOfLacking(const std::string& directory,
                          const CallerPaths& caller) {
  if (directory == caller.home) {
    return "programs use that node's own home directory";
  }
  for (const std::string& name :
       NamesIn(directory).value_or(std::vector<std::string>())) {
    const std::string other = FindInPath(name, caller, directory);
    if (!other.empty() && FindInPath(name, caller) != other) {
      return fmt::format("a script that calls {} gets {} there", name, other);
    }
  }
  return "";
}

}  // namespace ssi::tasks
