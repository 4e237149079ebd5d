#include "checkpoint/files/open_paths.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/path_names.h"
#include "base/paths.h"
#include "base/wording.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

std::vector<std::string> UnreachablePaths(
    const Manifest& manifest, const std::set<std::string>& restored) {
  std::vector<std::string> reasons;
  for (const OpenPath& open : manifest.open_paths()) {
    if (restored.contains(open.path())) {
      continue;
    }
    const auto now = StatFile(open.path());
    std::string problem;
    if (!now) {
      if (!CanBeWritten(open.path())) {
        problem = "is gone and cannot be created: restart where it exists";
      } else if (S_ISREG(open.mode())) {
        problem = fmt::format("is gone{}", AdviceFor(Remedy::kRecreateFile));
      }
    } else if ((now->mode & S_IFMT) != (open.mode() & S_IFMT)) {
      problem = "is now a different type of file: move it aside";
    } else if (now->owner != ::geteuid() &&
               ::access(open.path().c_str(),
                        S_ISREG(open.mode()) ? W_OK : F_OK) != 0) {
      // In the job's user namespace CRIU overrides the modes of the user's own
      // files.
      problem = "is not writable any more: ask its owner";
    }
    if (!problem.empty()) {
      reasons.push_back(fmt::format("{}, which the {} has open, {}",
                                    open.path(), JobWord(), problem));
    }
  }
  return reasons;
}

Result<std::vector<std::string>> RecreateOpenPaths(const Manifest& manifest) {
  std::vector<std::string> made;
  for (const OpenPath& open : manifest.open_paths()) {
    if (S_ISREG(open.mode()) || StatFile(open.path())) {
      continue;
    }
    SSI_TRY(MakeMissingDirectories(DirectoryOf(open.path())));
    if ((S_ISDIR(open.mode()) ? ::mkdir : ::mkfifo)(
            open.path().c_str(), (open.mode() & 07777) | S_IWUSR) != 0) {
      return FailErrno(errno, "create {}", open.path());
    }
    made.push_back(open.path());
  }
  return made;
}

}  // namespace ssi::checkpoint
