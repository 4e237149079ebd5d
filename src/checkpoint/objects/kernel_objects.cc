#include "checkpoint/objects/kernel_objects.h"

#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/path_names.h"
#include "checkpoint/objects/event_fds.h"
#include "checkpoint/objects/inotify.h"
#include "checkpoint/objects/job_fds.h"
#include "checkpoint/objects/pipes.h"
#include "checkpoint/objects/relinked_files.h"
#include "checkpoint/objects/system_v.h"
#include "checkpoint/objects/temporary_xattrs.h"
#include "checkpoint/objects/timer_fds.h"
#include "checkpoint/objects/unnamed_files.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/sessions.h"
#include "checkpoint/sockets/datagram_queue.h"
#include "checkpoint/sockets/udp_queues.h"
#include "checkpoint/sockets/unix_sockets.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

struct JobSockets {
  JobFds unix_domain;
  JobFds udp;
};

Result<JobSockets> SortSockets(const JobFds& fds) {
  JobSockets sockets;
  for (const JobFd& fd : DistinctFds(
           fds, [](const OpenFile& file) { return S_ISSOCK(file.mode); })) {
    SSI_ASSIGN(const UniqueFd socket, DuplicateJobFd(fd.Location()));
    const int domain = GetSocketOption(socket, SO_DOMAIN);
    if (domain == AF_UNIX) {
      sockets.unix_domain.push_back(fd);
    } else if ((domain == AF_INET || domain == AF_INET6) &&
               GetSocketOption(socket, SO_PROTOCOL) == IPPROTO_UDP) {
      sockets.udp.push_back(fd);
    }
  }
  return sockets;
}

// CRIU keeps its own fds above those of a process, and below a multiple of 128
// (choose_service_fd_base in criu/servicefd.c).
Status CheckFdNumbers(const JobFds& fds) {
  constexpr rlim_t kCriuFds = 32;
  constexpr rlim_t kAlignment = 128;
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  for (const JobFd& fd : fds) {
    if (static_cast<rlim_t>(fd.file.fd) + kCriuFds >
        limit.rlim_max / kAlignment * kAlignment) {
      return RefuseProcess(
          fd.pid, fmt::format("has fd {} open, too near the hard limit of {} "
                              "for a restart: raise `ulimit -H -n`",
                              fd.file.fd, limit.rlim_max));
    }
  }
  return {};
}

bool IsPosixMessageQueue(const JobFd& fd) {
  constexpr long kMqueueMagic = 0x19800202;  // statfs(2)
  struct statfs system{};
  return fd.file.name.rfind('/') == 0 &&
         ::statfs(FdPath(fd.pid, fd.file.fd).c_str(), &system) == 0 &&
         system.f_type == kMqueueMagic;
}

// CRIU recreates an ended process for its files in /proc, but not a thread.
bool IsOfEndedThread(const std::string& path) {
  return IsInOrBelow(path, "/proc") && path.contains("/task/") &&
         ::access(path.c_str(), F_OK) != 0;
}

Status CheckRegularFile(const JobFd& fd) {
  if (IsPosixMessageQueue(fd)) {
    return RefuseProcess(
        fd.pid,
        fmt::format(
            "has the POSIX message queue {} open, which cannot be saved",
            fd.file.name));
  }
  if (IsOfEndedThread(fd.file.name)) {
    return RefuseProcess(
        fd.pid,
        fmt::format(
            "has {} of a thread that has ended open, which cannot be restored",
            fd.file.name));
  }
  // Suspending it (suspended_leases.h) would let the waiting process in.
  if (FdInfo::Read(fd.pid, fd.file.fd).text.contains(" BREAKING ")) {
    return RefuseProcess(
        fd.pid,
        fmt::format("cannot be saved while its lease on {} is being broken",
                    fd.file.name));
  }
  return {};
}

Status CheckMainThreads(std::span<const HostPid> tree) {
  for (const HostPid pid : tree) {
    if (HasExited(pid) && !HasExited(LivingThread(pid))) {
      return RefuseProcess(
          pid,
          "has lost its main thread (pthread_exit), which criu cannot save");
    }
  }
  return {};
}

}  // namespace

Status SaveKernelObjects(std::span<const HostPid> tree, Manifest& manifest) {
  SSI_TRY(CheckMainThreads(tree));
  SSI_TRY(CheckSessions(tree));
  SSI_TRY(CheckUsesNoSystemV(tree));
  SSI_ASSIGN(const JobFds fds, ReadJobFds(tree));
  SSI_TRY(CheckFdNumbers(fds));
  for (const JobFd& fd : fds) {
    SSI_TRY(S_ISREG(fd.file.mode) ? CheckRegularFile(fd) : Status());
  }
  KernelObjects& objects = *manifest.mutable_objects();
  objects.Clear();
  SSI_ASSIGN(const JobSockets sockets, SortSockets(fds));
  SSI_TRY(SaveUnixSockets(sockets.unix_domain, objects));
  SSI_TRY(SaveUdpQueues(sockets.udp, objects));
  SSI_TRY(SavePipes(fds, objects));
  SSI_TRY(SaveEventFds(fds, objects));
  SSI_TRY(SaveTimerFds(fds, objects));
  SSI_TRY(SaveInotifyWatches(fds, objects));
  SaveUnnamedFiles(fds, objects);
  SaveTemporaryXattrs(fds, manifest.temporary_directory(), objects);
  return ReopenRelinkedFiles(fds, manifest);
}

std::vector<std::string> ExternalSocketKeys(const KernelObjects& objects) {
  std::vector<std::string> keys;
  for (const DetachedSocket& socket : objects.detached_sockets()) {
    if (socket.kind() == DetachedSocket::NAME_SERVICE) {
      keys.push_back(fmt::format("unix[{}]", socket.inode()));
    }
  }
  return keys;
}

Status RestoreKernelObjects(HostPid root, const KernelObjects& objects) {
  if (objects.ByteSizeLong() == 0) {
    return {};
  }
  SSI_ASSIGN(const JobFds fds, ReadJobFds(TreeBelow(root)));
  SSI_ASSIGN(const JobSockets sockets, SortSockets(fds));
  SSI_TRY(RestoreUdpQueues(sockets.udp, objects));
  SSI_TRY(RestoreUnixSockets(fds, objects));
  SSI_TRY(RestoreNamedPipes(fds, objects));
  SSI_TRY(RestoreEventFds(fds, objects));
  SSI_TRY(RestoreUnnamedFiles(fds, objects));
  SSI_TRY(RestoreTemporaryXattrs(objects));
  SSI_TRY(RestoreInotifyWatches(objects));
  return RestoreTimerFds(objects);
}

}  // namespace ssi::checkpoint
