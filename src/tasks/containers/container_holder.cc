#include "tasks/containers/container_holder.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <sstream>

#include "base/clock.h"
#include "base/container_paths.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/unix_socket.h"
#include "checkpoint/space/containers.h"
#include "checkpoint/space/fork_into.h"
#include "checkpoint/store/directories.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/process_handle.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "process/tracing/tracee.h"
#include "tasks/containers/container_client.h"
#include "tasks/relay/task_init.h"
#include "tasks/relay/task_messages.h"

namespace ssi {

namespace {

constexpr const char* kIdleShell = "trap '' TERM; echo $$ >&0; read line";
// From linux/mount.h, which clashes with sys/mount.h.
constexpr unsigned kCloneWholeTree =
    1 | 0x8000;                      // OPEN_TREE_CLONE, AT_RECURSIVE
constexpr unsigned kMoveFromFd = 4;  // MOVE_MOUNT_F_EMPTY_PATH

// A batch system may send SIGTERM to every process before the task is saved.
void BlockSigterm(HostPid process) {
  for (const HostPid tid :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    const Tracee thread(tid);
    if (thread.Seize(0) && thread.Interrupt() && thread.Peek()) {
      (void)thread.SetSignalMask(thread.GetSignalMask().value_or(0) |
                                 1U << (SIGTERM - 1));
    }
    (void)thread.Detach();
  }
}

class ContainerHolder {
 public:
  explicit ContainerHolder(checkpoint::Container container)
      : container_(std::move(container)) {
    if (root().empty()) {
      container_.set_root(fmt::format("{}{}-{:x}", kContainerDirectory,
                                      ::getpid(),
                                      SystemClock().Real().count()));
    }
  }

  // Returns what a command finds inside.
  Result<checkpoint::Container> Build() {
    SSI_ASSIGN(const HostPid shell, StartShell());
    checkpoint::Container inside;
    inside.set_root(root());
    inside.set_directory(ProcLink(shell, "cwd"));
    SSI_ASSIGN(const std::string environment, ReadProc(shell, "environ"));
    std::istringstream variables(environment);
    for (std::string one; std::getline(variables, one, '\0');) {
      inside.add_environment(one);
      // For a URI, this names the file in the cache.
      if (one.starts_with("SINGULARITY_CONTAINER=") &&
          !StatFile(container_.image())) {
        container_.set_image(one.substr(one.find('=') + 1));
      }
    }
    SSI_TRY(WriteRecord());
    ProtectFuseServers();
    SSI_TRY(CopyMounts(shell));
    SSI_TRY(ReplaceTemporaryMounts());
    return inside;
  }

  [[nodiscard]] const std::string& printed() const { return printed_; }
  [[nodiscard]] std::string Messages() const {
    return ReadFile(FdPath(HostPid{::getpid()}, log_.get())).value_or("");
  }

  // Without its FUSE servers, the task could go on with files missing.
  void AwaitLastUser(int client) const {
    constexpr int kLookEveryMs = 1000;
    std::vector<pollfd> waits = {{client, POLLIN, 0}};
    for (const ProcessHandle& server : fuse_servers_) {
      waits.push_back({server.pollable_fd(), POLLIN, 0});
    }
    // One look can miss a process that forks and exits.
    for (int unused = 0; unused < 2;) {
      if (::poll(waits.data(), waits.size(), kLookEveryMs) <= 0 &&
          std::ranges::none_of(fuse_servers_, &ProcessHandle::HasExited)) {
        const bool is_used =
            waits[0].fd >= 0 || std::ranges::contains(AllProcesses(), root(),
                                                      checkpoint::ContainerOf);
        unused = is_used ? 0 : unused + 1;
      } else if (waits[0].revents != 0) {
        waits[0].fd = -1;
      } else {
        SendTaskMessage(kTaskSocketFd, {FrontMessage::Kind::kNotStarted},
                        "the FUSE server of its container has died");
        return;
      }
    }
  }

  void Remove() {
    ::umount2(root().c_str(), MNT_DETACH);
    ::rmdir(root().c_str());
    (void)checkpoint::RemoveDirectory(OwnFiles());
    ::unlink(checkpoint::ContainerRecordOf(root()).c_str());
    shell_input_.Reset();
    while (::wait(nullptr) > 0) {
    }
  }

 private:
  [[nodiscard]] const std::string& root() const { return container_.root(); }

  Result<HostPid> StartShell() {
    if (::chdir(container_.directory().c_str()) != 0) {
      return FailErrno(errno, "enter {}", container_.directory());
    }
    std::vector<std::string> command(container_.command().begin(),
                                     container_.command().end());
    command.insert(command.end(),
                   {container_.image(), "/bin/sh", "-c", kIdleShell});
    const std::vector<std::string> environment(container_.environment().begin(),
                                               container_.environment().end());
    SSI_ASSIGN(log_, MakeMemFd("apptainer"));
    SSI_ASSIGN(const UniqueFd output, MakeMemFd("apptainer"));
    SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
    const std::string input =
        FdTarget(HostPid{::getpid()}, sockets.second.get());
    SSI_TRY(Spawn(command,
                  {.streams = {sockets.second.get(), output.get(), log_.get()},
                   .environment = ArgumentsOf(environment).data()}));
    sockets.second.Reset();
    shell_input_ = std::move(sockets.first);
    std::array<char, 32> line{};
    if (::read(shell_input_.get(), line.data(), line.size() - 1) <= 0) {
      return Fail(ErrorCode::kGone, "Apptainer could not run /bin/sh in it: {}",
                  Messages());
    }
    const HostPid shell{std::atoi(line.data())};
    const auto shares = [shell](const char* space) {
      return ProcLink(shell, space) == ProcLink(HostPid{::getpid()}, space);
    };
    if (FdTarget(shell, STDIN_FILENO) != input ||
        !std::ranges::all_of(std::array{"ns/pid", "ns/net", "ns/ipc", "ns/uts"},
                             shares)) {
      return Fail(ErrorCode::kUnsupported, "it has namespaces of its own");
    }
    printed_ = ReadFile(FdPath(HostPid{::getpid()}, output.get())).value_or("");
    return shell;
  }

  Status WriteRecord() {
    SSI_ASSIGN(const FileStat image, StatFile(container_.image()));
    container_.set_image(std::filesystem::path(container_.directory()) /
                         container_.image());
    container_.set_image_size(image.size);
    container_.set_image_modified_at(image.modified_at);
    return WriteFileAtomically(checkpoint::ContainerRecordOf(root()),
                               container_.SerializeAsString(), 0600);
  }

  void ProtectFuseServers() {
    for (const pid_t pid : WithDescendants(ChildrenOf(::getpid()))) {
      if (ReadThreadName(HostPid{pid}).value_or("").contains("fuse")) {
        BlockSigterm(HostPid{pid});
        if (auto server = ProcessHandle::Open(pid)) {
          fuse_servers_.push_back(*std::move(server));
        }
      }
    }
  }

  // Leaves this process in the task's mount namespace. Apptainer's root is
  // unbindable, hence the private copy.
  Status CopyMounts(HostPid shell) const {
    SSI_ASSIGN(const UniqueFd task,
               Open(ProcPath(checkpoint::kInit, "ns/mnt"), O_RDONLY));
    SSI_ASSIGN(const UniqueFd inside,
               Open(ProcPath(shell, "ns/mnt"), O_RDONLY));
    if (::setns(inside.get(), CLONE_NEWNS) != 0 ||
        ::unshare(CLONE_NEWNS) != 0 ||
        ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
      return FailErrno(errno, "enter the container");
    }
    const UniqueFd tree(static_cast<int>(
        ::syscall(SYS_open_tree, AT_FDCWD, "/", kCloneWholeTree | O_CLOEXEC)));
    if (!tree.valid() || ::setns(task.get(), CLONE_NEWNS) != 0 ||
        ::mkdir(root().c_str(), 0700) != 0 ||
        ::syscall(SYS_move_mount, tree.get(), "", AT_FDCWD, root().c_str(),
                  kMoveFromFd) != 0 ||
        ::access((root() + "/.singularity.d").c_str(), X_OK) != 0) {
      return FailErrno(errno, "copy the container's mounts");
    }
    return {};
  }

  // Checkpoints save it with the task's /var/tmp.
  [[nodiscard]] std::string OwnFiles() const {
    return "/var/tmp/.ssi-container-" +
           root().substr(kContainerDirectory.size());
  }

  // Such as the empty home that Apptainer provides if the node has none.
  [[nodiscard]] Status ReplaceTemporaryMounts() const {
    for (const auto& [point, outside] : ReadContainerBinds(root())) {
      if (point != outside || ::access((point + "/").c_str(), W_OK) != 0) {
        continue;
      }
      const std::string inside = point.substr(root().size());
      std::error_code unreadable;
      if (!std::filesystem::is_empty(point, unreadable) ||
          !MakeMissingDirectories(OwnFiles() + inside) ||
          ::mount((OwnFiles() + inside).c_str(), point.c_str(), nullptr,
                  MS_BIND, nullptr) != 0) {
        return Fail(ErrorCode::kUnsupported,
                    "its directory {}/ is writable and exists only inside",
                    inside);
      }
    }
    return {};
  }

  checkpoint::Container container_;
  UniqueFd shell_input_;  // the container ends when this is closed
  UniqueFd log_;
  std::string printed_;  // by the image's environment scripts
  std::vector<ProcessHandle> fuse_servers_;
};

}  // namespace

void HoldContainer(checkpoint::Container container, int client) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ContainerHolder holder(std::move(container));
  if (const auto inside = holder.Build()) {
    SendTaskMessage(client, {FrontMessage::Kind::kStarted}, holder.Messages());
    SendTaskMessage(client, {FrontMessage::Kind::kLog}, holder.printed());
    if (SendContainer(client, *inside)) {
      holder.AwaitLastUser(client);
    }
  } else {
    SendTaskMessage(client, {FrontMessage::Kind::kFailed},
                    inside.error().message);
  }
  holder.Remove();
}

}  // namespace ssi
