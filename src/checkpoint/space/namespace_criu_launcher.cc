#include "checkpoint/space/namespace_criu_launcher.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <functional>
#include <map>
#include <utility>

#include "base/spawn.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/processes/proc_overlay.h"
#include "checkpoint/processes/zombie_status.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "checkpoint/space/fork_into.h"

namespace ssi::checkpoint {

namespace {

// Waits for CRIU, so that it and its helpers get separate pids until it exits.
int RunCriu(const std::string& program, HostPid guardian,
            std::optional<HostPid> root, const std::map<HostPid, int>& ends,
            int socket, std::span<const int> inherited) {
  auto strays = ProcOverlay::Show(guardian, root, ends);
  if (!strays) {
    return 1;
  }
  pid_t child = ::fork();
  if (child == 0) {
    ::setsid();  // terminal signals are meant for the job
    // Otherwise it would be reparented and count as part of the job.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (int fd : inherited) {
      ::fcntl(fd, F_SETFD, 0);
    }
    ::fcntl(socket, F_SETFD, 0);
    auto command = CriuCommand(program, {"swrk", std::to_string(socket)});
    ::execv(command[0].c_str(), ArgumentsOf(command).data());
    ::_exit(127);
  }
  ::close(socket);  // so that the client sees CRIU exit
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace

NamespaceCriuLauncher::~NamespaceCriuLauncher() {
  WaitForCriu();
}

void NamespaceCriuLauncher::WaitForCriu() {
  if (auto criu = std::exchange(running_, std::nullopt)) {
    while (::waitpid(Raw(*criu), nullptr, 0) < 0 && errno == EINTR) {
    }
  }
}

Result<UniqueFd> NamespaceCriuLauncher::StartCriu(
    std::span<const int> inherited, const std::vector<pid_t>& taken,
    std::optional<HostPid> root) {
  WaitForCriu();
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()) !=
      0) {
    return FailErrno(errno, "socketpair");
  }
  UniqueFd ours(pair[0]);
  UniqueFd theirs(pair[1]);
  const HostPid guardian{::getpid()};
  // Not in the child: a process can have only one tracer at a time.
  SSI_ASSIGN(const auto ends, HiddenExitStatuses(guardian));
  auto run = [&] {
    ours.Reset();
    for (const int fd : HeldTcpFds()) {
      ::close(fd);
    }
    return RunCriu(criu_, guardian, root, ends, theirs.Release(), inherited);
  };
  SSI_ASSIGN(running_, ForkInto(kInit, Numbers::kApart, run, taken));
  return ours;
}

}  // namespace ssi::checkpoint
