#include "tasks/batch/ended_run.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace ssi::batch {

bool IsEndedRun(const std::string& directory) {
  return ::access((directory + "/" + kEndedName).c_str(), F_OK) == 0;
}

void RemoveEndedRun(const std::string& directory) {
  for (const char* name : {kFailedName, kProgramsName}) {
    std::error_code unused;
    std::filesystem::remove_all(directory + "/" + name, unused);
  }
  const std::string saved = directory + "/" + kSavedName;
  std::error_code error;
  for (std::filesystem::directory_iterator at(saved, error), end;
       !error && at != end; at.increment(error)) {
    if (std::error_code unused; !IsDisplacedData(at->path().filename())) {
      std::filesystem::remove_all(at->path(), unused);
    }
  }
  if (::rmdir(saved.c_str()) == 0 || errno == ENOENT) {
    ::unlink((directory + "/" + kEndedName).c_str());
    ::rmdir(directory.c_str());
  }
}

}  // namespace ssi::batch
