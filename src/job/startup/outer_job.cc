#include "job/startup/outer_job.h"

#include <limits.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "libssi/ssi.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

namespace {

// Detects a small supervisor that has just executed ssi-job and not yet set its
// name. Front ends run the same executable.
bool BecomesSupervisor(pid_t pid, std::string_view name) {
  return name != kFrontName &&
         ProcLink(HostPid{pid}, "exe").ends_with("/ssi-job");
}

// Searches PATH like execvp(3). Returns "" if the program is not found.
std::string FindProgram(const char* name) {
  if (std::strchr(name, '/') != nullptr) {
    return name;
  }
  const char* set = std::getenv("PATH");
  std::string_view path = set != nullptr ? set : "/bin:/usr/bin";
  while (true) {
    const auto end = path.find(':');
    std::string file(path.substr(0, end));
    file += file.empty() ? "" : "/";
    file += name;
    if (::access(file.c_str(), X_OK) == 0) {
      return file;
    }
    if (end == std::string_view::npos) {
      return "";
    }
    path.remove_prefix(end + 1);
  }
}

}  // namespace

bool IsBelowSupervisor() {
  for (pid_t pid = ::getppid(); pid > 1;) {
    auto stat = StatFields::Read(HostPid{pid});
    if (!stat) {
      return false;
    }
    if (stat->name() == kSupervisorName ||
        BecomesSupervisor(pid, stat->name())) {
      return true;
    }
    pid = stat->parent();
  }
  return false;
}

bool IsInJob() {
  std::array<char, 256> node{};
  // Only the daemon knows for sure; ask it only if the answer can be yes.
  return IsBelowSupervisor() && ::ssi_where(0, node.data(), node.size()) == 0;
}

void ExecuteOn(const std::string& node, char* const* command) {
  const std::string program = FindProgram(command[0]);
  if (!program.empty()) {
    ::ssi_rexec(node.c_str(), program.c_str(), command, environ);
  }
}

}  // namespace ssi
