#include "checkpoint/files/held_locks.h"

#include <signal.h>

#include <thread>

#include <fmt/format.h>

#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"

namespace ssi::checkpoint {

namespace {

struct Lock {
  HostPid holder{};
  int fd = -1;

  [[nodiscard]] bool IsHeld() const {
    return FdInfo::Read(holder, fd).HasLock();
  }
};

std::optional<Lock> FindLock(std::span<const HostPid> processes,
                             bool (FdInfo::*has)() const = &FdInfo::HasLock) {
  for (HostPid pid : processes) {
    for (const int fd : DescriptorsOf(pid)) {
      if ((FdInfo::Read(pid, fd).*has)()) {
        return Lock{pid, fd};
      }
    }
  }
  return std::nullopt;
}

std::string Describe(const Lock& lock, std::string_view kind = "lock") {
  return fmt::format("process {} ({}) holds a {} on {}", Raw(lock.holder),
                     ReadThreadName(lock.holder).value_or("?"), kind,
                     FdTarget(lock.holder, lock.fd));
}

using Clock = std::chrono::steady_clock;

// Steps the holder with PTRACE_SYSCALL and stops it right after the call that
// releases the lock: some programs retake it within microseconds.
void StepUntilUnlocked(const Lock& lock, Clock::time_point end) {
  const Tracee tracee(lock.holder);
  if (!tracee.Seize(PTRACE_O_TRACESYSGOOD)) {
    return;
  }
  std::optional<Stop> stop;
  if (auto first = tracee.Wait()) {
    stop = *first;
  }
  ::kill(Raw(lock.holder), SIGCONT);
  while (stop && !stop->Dead()) {
    if (stop->kind == Stop::Kind::kSyscall && !lock.IsHeld()) {
      break;
    }
    const bool is_signal = stop->kind == Stop::Kind::kSignal;
    (void)tracee.StepToSyscall(is_signal ? stop->value : 0);
    auto next = tracee.WaitFor(end - Clock::now());
    if (next && !*next) {  // timed out: it is blocked
      (void)tracee.Interrupt();
      (void)tracee.Wait();
      break;
    }
    stop = next ? *next : std::nullopt;
  }
  // Takes effect before its next instruction.
  ::kill(Raw(lock.holder), SIGSTOP);
  (void)tracee.Detach();
}

// Best effort for a multithreaded holder: polls until the lock is free.
void PollUntilUnlocked(const Lock& lock, Clock::time_point end) {
  ::kill(Raw(lock.holder), SIGCONT);
  while (lock.IsHeld() && Clock::now() < end) {
    PollSharedTracer();
  }
  ::kill(Raw(lock.holder), SIGSTOP);
}

// False if the process is blocked on a disk or a file server.
bool StopsSoon(HostPid process) {
  constexpr std::chrono::seconds kSoon{2};
  const auto end = Clock::now() + kSoon;
  while (!IsStoppedOrGone(process)) {
    if (Clock::now() > end) {
      return false;
    }
    std::this_thread::yield();
  }
  return true;
}

}  // namespace

Status CheckNoneHasLease(std::span<const HostPid> processes) {
  const auto lease = FindLock(processes, &FdInfo::HasLease);
  return lease ? Fail(ErrorCode::kDenied, "{}", Describe(*lease, "lease"))
               : Status();
}

bool IsLockHeld(std::span<const HostPid> processes) {
  return FindLock(processes).has_value();
}

std::optional<std::string> WaitForLocks(std::span<const HostPid> processes,
                                        std::chrono::milliseconds limit) {
  const auto end = Clock::now() + limit;
  auto lock = FindLock(processes);
  while (lock && HeldTcpBacklogs().empty() && Clock::now() < end) {
    auto threads = ThreadsOf(lock->holder);
    (threads && threads->size() == 1 ? StepUntilUnlocked : PollUntilUnlocked)(
        *lock, end);
    if (!StopsSoon(lock->holder)) {
      return Describe(*lock);
    }
    lock = FindLock(processes);
  }
  return lock ? std::optional(Describe(*lock)) : std::nullopt;
}

}  // namespace ssi::checkpoint
