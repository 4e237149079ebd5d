#include "checkpoint/files/suspended_leases.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>

#include <cerrno>
#include <optional>
#include <utility>

#include "base/files.h"
#include "checkpoint/processes/held_process.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// Runs fcntl(2) in the process and returns the result or -errno.
std::int64_t InjectFcntl(HeldProcess& process, int fd, int command,
                         int argument) {
  return process.calls()
      .Call(SYS_fcntl, {static_cast<std::uint64_t>(fd),
                        static_cast<std::uint64_t>(command),
                        static_cast<std::uint64_t>(argument)})
      .value_or(-ESRCH);
}

// Releases and returns the lease on `fd`; nullopt if there is none.
std::optional<Lease> ReleaseLease(HostPid holder, int fd) {
  auto process = HeldProcess::Hold(holder);
  if (!process) {
    return std::nullopt;
  }
  const std::int64_t type = InjectFcntl(**process, fd, F_GETLEASE, 0);
  const std::int64_t signal = InjectFcntl(**process, fd, F_GETSIG, 0);
  if ((type != F_RDLCK && type != F_WRLCK) ||
      InjectFcntl(**process, fd, F_SETLEASE, F_UNLCK) != 0) {
    return std::nullopt;
  }
  Lease lease;
  lease.set_pid(Raw(holder));
  lease.set_fd(fd);
  lease.set_type(static_cast<int>(type));
  lease.set_signal(signal > 0 ? static_cast<int>(signal) : 0);
  return lease;
}

}  // namespace

SuspendedLeases::SuspendedLeases(std::span<const HostPid> processes) {
  // Few jobs have leases, so check the visible locks first (proc_locks(5)).
  if (ReadFile("/proc/locks").value_or("").find(" LEASE ") ==
      std::string::npos) {
    return;
  }
  for (HostPid pid : processes) {
    for (const int fd : DescriptorsOf(pid)) {
      if (auto lease = FdInfo::Read(pid, fd).HasLease() ? ReleaseLease(pid, fd)
                                                        : std::nullopt) {
        *leases_.Add() = *std::move(lease);
      }
    }
  }
}

SuspendedLeases::~SuspendedLeases() {
  ReacquireLeases(leases_);
}

void ReacquireLeases(const Leases& leases) {
  for (const auto& lease : leases) {
    auto process = HeldProcess::Hold(HostPid{lease.pid()});
    if (!process) {
      continue;
    }
    // Releasing a lease resets the file's signal.
    InjectFcntl(**process, lease.fd(), F_SETSIG, lease.signal());
    if (InjectFcntl(**process, lease.fd(), F_SETLEASE, lease.type()) != 0) {
      ::kill(lease.pid(), lease.signal() != 0 ? lease.signal() : SIGIO);
    }
  }
}

}  // namespace ssi::checkpoint
