#include "job/startup/outer_job.h"

#include <limits.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "base/environment.h"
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
  const char* path = std::getenv("PATH");
  const std::string program =
      FindProgram(command[0], path != nullptr ? path : "/bin:/usr/bin");
  if (!program.empty()) {
    ::ssi_rexec(node.c_str(), program.c_str(), command, environ);
  }
}

}  // namespace ssi
