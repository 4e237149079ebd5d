// The ssirun launcher. Startup time depends mostly on how much memory a program
// touches, so this program is small. It handles the simple cases itself and
// executes ssi-job, from the same directory, for the rest.
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "base/exit_status.h"
#include "base/paths.h"
#include "base/standard_streams.h"
#include "base/unique_fd.h"
#include "execute.h"
#include "job/front/front.h"
#include "job/startup/outer_job.h"
#include "job/startup/small_supervisor.h"
#include "libssi/ssi.h"
#include "old_kernel.h"
#include "process/procfs/processes.h"
#include "proto/find_daemon.h"

namespace {

// Returns the command if `words` holds nothing else. Returns null if the first
// word is an option, or ssi-job's parser could take it for one.
char** CommandAlone(char** words) {
  if (*words != nullptr && std::string_view(*words) == "--") {
    ++words;
  }
  const bool is_option =
      *words != nullptr && (*words)[0] == '-' && (*words)[1] != '\0';
  return *words == nullptr || is_option ? nullptr : words;
}

// Returns the path of ssi-job in this program's directory.
std::string PathOfSsiJob() {
  std::array<char, PATH_MAX> self{};
  const ssize_t size = ::readlink("/proc/self/exe", self.data(), self.size());
  const std::string_view path(
      self.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return std::string(path.substr(0, path.rfind('/') + 1)) + "ssi-job";
}

// Executes ssi-job with the same command line.
int ExecSsiJob(const std::string& path, char** argv) {
  // Without /proc the path is relative. Do not run an ssi-job from the cwd.
  errno = ENOENT;
  if (path.starts_with('/')) {
    ::execv(path.c_str(), argv);
  }
  (void)std::fprintf(stderr, "ssirun: cannot execute %s, a part of it: %s\n",
                     path.c_str(), std::strerror(errno));
  return ssi::kOwnFailure;
}

// True if SIGCHLD was inherited as ignored, which discards child exit statuses.
bool IgnoresChildren() {
  struct sigaction action {};
  return ::sigaction(SIGCHLD, nullptr, &action) == 0 &&
         action.sa_handler == SIG_IGN;
}

}  // namespace

int main(int argc, char** argv) {
  if (ssi::RejectOldKernel("ssirun", argc, argv)) {
    return ssi::kOwnFailure;
  }
  if (argc > 1 && std::string_view(argv[1]) == "--home") {
    if (char** command = CommandAlone(argv + 2)) {
      if (ssi::IsInJob()) {
        (void)::ssi_lock(0);
      }
      ssi::MarkAsKeptHome();
      return ssi::ExecuteHere(command);
    }
  }
  const std::string path = PathOfSsiJob();
  char** command = CommandAlone(argv + 1);
  if (command == nullptr || IgnoresChildren() || ssi::RunsOnlyDirectTasks()) {
    return ExecSsiJob(path, argv);
  }
  if (ssi::IsInJob()) {
    return ssi::ExecuteHere(command);
  }
  ssi::HoldClosedStreams();
  auto program = ssi::Open(path, O_PATH);
  auto daemon = ssi::proto::ConnectToDaemon(ssi::ControlSocketPaths());
  if (!program || !daemon) {
    return ExecSsiJob(path, argv);
  }
  const ssi::SmallJob job{argv,        command,           ::getpid(),
                          ::getppid(), daemon->Release(), program->Release()};
  // Skip destructors: the kernel cleans up faster.
  ::_exit(ssi::Front::Run(
      [&job](ssi::UniqueFd front, const sigset_t& mask) {
        return ssi::RunSmallSupervisor(job, std::move(front), mask);
      },
      -1, [] {}));
}
