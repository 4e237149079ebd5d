#include "batch/ended_run.h"

#include <unistd.h>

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
  if (::access((directory + "/saved").c_str(), F_OK) != 0) {
    ::unlink((directory + "/" + kEndedName).c_str());
    ::rmdir(directory.c_str());
  }
}

}  // namespace ssi::batch
