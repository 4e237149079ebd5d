#include "node/adopting/active_processes.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/unique_fd.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/sched_time.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

namespace {

// Field numbers in proc_pid_stat(5).
constexpr std::size_t kStatGroup = 5;
constexpr std::size_t kStatTerminal = 7;
constexpr std::size_t kStatForeground = 8;
constexpr std::size_t kStatIgnored = 33;

// A shell with job control ignores SIGTTOU in order to hand over its terminal.
bool IsJobControlShell(pid_t pid, const StatFields& stat) {
  const auto ignored = stat.Unsigned(kStatIgnored).value_or(0);
  return stat.Number(kStatTerminal) != 0 && stat.Number(kStatGroup) == pid &&
         (ignored & (1U << (SIGTTOU - 1))) != 0;
}

// Returns whether the process is in the foreground of a noncanonical terminal.
bool ReadsRawTerminal(pid_t pid, const StatFields& stat) {
  const std::string input = FdPath(HostPid{pid}, STDIN_FILENO);
  struct stat info {};
  if (stat.Number(kStatGroup) != stat.Number(kStatForeground) ||
      ::stat(input.c_str(), &info) != 0 || !S_ISCHR(info.st_mode) ||
      stat.Unsigned(kStatTerminal) != info.st_rdev) {
    return false;
  }
  const auto terminal = Open(input, O_RDONLY | O_NOCTTY | O_NONBLOCK);
  termios modes{};
  return terminal && ::tcgetattr(terminal->get(), &modes) == 0 &&
         (modes.c_lflag & ICANON) == 0;
}

// Detects pty masters, as held by tmux, screen, sshd and terminal emulators.
// Compares paths, because stat(2) could block on a file server.
bool HoldsPtyMaster(pid_t pid) {
  return std::ranges::any_of(
      FdLinksOf(HostPid{pid}).value_or(FdLinks()), [](const FdLink& link) {
        return link.target == "/dev/ptmx" || link.target == "/dev/pts/ptmx";
      });
}

}  // namespace

std::vector<balancer::CpuCredit::Sample> ActiveProcesses::Look() {
  const uid_t me = ::geteuid();
  std::vector<balancer::CpuCredit::Sample> samples;
  auto before = std::exchange(used_, {});
  (void)ForEachNumericEntry("/proc", [&](int proc, pid_t pid) {
    struct stat info {};
    if (::fstatat(proc, std::to_string(pid).c_str(), &info, 0) != 0 ||
        info.st_uid != me) {
      return;
    }
    const auto stat = StatFields::Read(HostPid{pid});
    if (!stat) {
      return;
    }
    const Nanos used = stat->user_time() + stat->system_time();
    const Nanos waited = waited_.contains(pid) ? waited_.at(pid) : Nanos(0);
    used_[pid] = used + waited;
    if (used + waited != before[pid] || stat->state() == 'R') {
      // Exited threads are counted only in `used`.
      samples.push_back({pid, stat->started().value_or(Nanos(0)),
                         std::max(BusyTimeOf(HostPid{pid}), used) + waited});
    }
  });
  std::erase_if(waited_,
                [this](const auto& one) { return !used_.contains(one.first); });
  return samples;
}

void ActiveProcesses::OnWaited(pid_t pid, Nanos waited) {
  if (used_.contains(pid)) {
    waited_[pid] += waited;
  }
}

std::optional<std::string> WhyNotAutoMigrated(pid_t pid) {
  const auto stat = StatFields::ReadThread(HostPid{pid});
  if (!stat) {
    return "it has ended";
  }
  if (IsKeptHome(pid)) {
    return "it was started by ssirun --home";
  }
  if (IsJobControlShell(pid, *stat)) {
    return "it is an interactive shell";
  }
  if (ReadsRawTerminal(pid, *stat)) {
    return "it reads a terminal in raw mode";
  }
  if (HoldsPtyMaster(pid)) {
    return "it holds a pseudoterminal master";
  }
  return std::nullopt;
}

}  // namespace ssi
