// ssirun as its caller starts it. What a start costs is mostly the memory that
// a program touches; so this one is small, does by itself what needs little,
// and leaves the rest to ssi-job, the program beside it.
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
#include "job/processes.h"
#include "job/startup/small_supervisor.h"
#include "libssi/ssi.h"
#include "proto/find_daemon.h"

namespace {

// The command in `words`, if they are nothing else; null where an option comes
// first, or what the parser of ssi-job could take for one.
char** CommandAlone(char** words) {
  if (*words != nullptr && std::string_view(*words) == "--") {
    ++words;
  }
  const bool is_option =
      *words != nullptr && (*words)[0] == '-' && (*words)[1] != '\0';
  return *words == nullptr || is_option ? nullptr : words;
}

// Of ssi-job, beside this program.
std::string PathOfSsiJob() {
  std::array<char, PATH_MAX> self{};
  const ssize_t size = ::readlink("/proc/self/exe", self.data(), self.size());
  const std::string_view path(
      self.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return std::string(path.substr(0, path.rfind('/') + 1)) + "ssi-job";
}

// The same command line, for the program that knows all of it.
int BecomeSsiJob(const std::string& path, char** argv) {
  // Not one of the folder where we are, if there is no /proc to tell ours.
  errno = ENOENT;
  if (path.starts_with('/')) {
    ::execv(path.c_str(), argv);
  }
  (void)std::fprintf(stderr, "ssirun: cannot execute %s, a part of it: %s\n",
                     path.c_str(), std::strerror(errno));
  return ssi::kOwnFailure;
}

// Where the caller ignores it, the ends of children are told to nobody.
bool IgnoresChildren() {
  struct sigaction action {};
  return ::sigaction(SIGCHLD, nullptr, &action) == 0 &&
         action.sa_handler == SIG_IGN;
}

}  // namespace

int main(int argc, char** argv) {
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
  if (command == nullptr || IgnoresChildren()) {
    return BecomeSsiJob(path, argv);
  }
  if (ssi::IsInJob()) {
    return ssi::ExecuteHere(command);
  }
  ssi::HoldClosedStreams();
  auto program = ssi::Open(path, O_PATH);
  auto daemon = ssi::proto::ConnectToDaemon(ssi::ControlSocketPaths());
  if (!program || !daemon) {
    return BecomeSsiJob(path, argv);
  }
  const ssi::SmallJob job{argv,        command,           ::getpid(),
                          ::getppid(), daemon->Release(), program->Release()};
  // Without taking down what the kernel takes down faster.
  ::_exit(ssi::Front::Run(
      [&job](ssi::UniqueFd front, const sigset_t& mask) {
        return ssi::RunSmallSupervisor(job, std::move(front), mask);
      },
      -1, [] {}));
}
