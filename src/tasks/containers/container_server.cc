#include "tasks/containers/container_server.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>

#include "base/container_paths.h"
#include "base/files.h"
#include "base/unix_socket.h"
#include "checkpoint/space/fork_into.h"
#include "job/front/front.h"
#include "tasks/containers/container_client.h"
#include "tasks/containers/container_holder.h"
#include "tasks/relay/task_init.h"
#include "tasks/relay/task_messages.h"

namespace ssi {

namespace {

void ServeContainerClient(int client) {
  (void)::signal(SIGCHLD, SIG_DFL);
  const auto request = ReceiveTaskMessage(client);
  if (request && request->head.kind == FrontMessage::Kind::kLog) {
    SendTaskMessage(kTaskSocketFd, request->head, request->text);
  } else if (auto wanted = ReceiveContainer(client)) {
    HoldContainer(*std::move(wanted), client);
  }
}

[[noreturn]] void RunContainerServer(int listener) {
  ::prctl(PR_SET_NAME, "ssi-containers");
  CloseInheritedFds({listener, kTaskSocketFd}, Stderr::kLetGo);
  (void)::signal(SIGCHLD, SIG_IGN);
  // Apptainer binds /var/tmp, and must not find the earlier containers there.
  if (::unshare(CLONE_NEWNS) != 0) {
    ::_exit(1);
  }
  for (;;) {
    const UniqueFd client(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    if (client.valid() && ::fork() == 0) {
      ServeContainerClient(client.get());
      ::_exit(0);
    }
  }
}

}  // namespace

Status AllowChroot(bool is_allowed) {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> sets{};
  ::syscall(SYS_capget, &header, sets.data());
  sets[0].inheritable = is_allowed ? CAP_TO_MASK(CAP_SYS_CHROOT) : 0;
  if (::syscall(SYS_capset, &header, sets.data()) != 0 ||
      (is_allowed && ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE,
                             CAP_SYS_CHROOT, 0, 0) != 0)) {
    return FailErrno(errno, "pass on CAP_SYS_CHROOT");
  }
  return {};
}

Status StartContainerServer() {
  ResolveContainerBinds();
  // Unreadable, so that cleaning /var/tmp does not reach the bound directories.
  const std::string directory(kContainerDirectory);
  ::mkdir(directory.c_str(), 0700);
  if (::mount("tmpfs", directory.c_str(), "tmpfs", MS_NOSUID | MS_NODEV,
              "mode=0300") != 0) {
    return FailErrno(errno, "mount {}", directory);
  }
  SSI_ASSIGN(const UniqueFd listener, ListenUnix(ContainerSocketPath()));
  SSI_TRY(SetNonBlocking(listener.get(), false));
  const pid_t server = ::fork();
  if (server == 0) {
    RunContainerServer(listener.get());
  }
  return server < 0 ? FailErrno(errno, "fork") : AllowChroot(true);
}

Result<std::vector<UniqueFd>> RebuildContainers(
    const checkpoint::Manifest& manifest, bool is_wanted) {
  std::vector<UniqueFd> leases;
  if (!is_wanted && manifest.containers().empty()) {
    return leases;
  }
  SSI_TRY(checkpoint::ContinuePidsAfter(checkpoint::ChoosePid(
      {manifest.numbers().begin(), manifest.numbers().end()})));
  SSI_TRY(StartContainerServer());
  for (const checkpoint::Container& container : manifest.containers()) {
    auto leased = LeaseContainer(container);
    if (!leased) {
      return Fail(ErrorCode::kUnsupported,
                  "its container of {} does not start: {}", container.image(),
                  leased.error().message);
    }
    leases.push_back(std::move(leased->lease));
  }
  return leases;
}

}  // namespace ssi
