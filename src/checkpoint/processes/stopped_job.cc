#include "checkpoint/processes/stopped_job.h"

#include <linux/kcmp.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stop_notices.h"
#include "checkpoint/processes/stopped_calls.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

namespace {

// Only the parent is notified of a stop, so this code polls.
constexpr std::chrono::microseconds kStopPollInterval{200};

bool ThreadIsStoppedOrGone(HostPid thread) {
  auto stat = StatFields::ReadThread(thread);
  return !stat || stat->state() == 'T' || stat->state() == 'Z' ||
         stat->state() == 'X' ||
         (stat->state() == 't' &&
          (IsStoppedTcpSender(thread) || IsGroupStopped(thread)));
}

bool WaitsInKernel(HostPid thread) {
  auto stat = StatFields::ReadThread(thread);
  return stat && stat->state() == 'D';
}

// Whether `process` is a vfork(2) child, as created by posix_spawn(3) and thus
// by compilers. Only SIGKILL reaches its parent until it calls execve.
bool IsVforkChild(HostPid process) {
  const pid_t parent = ParentOf(process);
  auto threads = ThreadsOf(HostPid{parent});
  return threads &&
         std::any_of(threads->begin(), threads->end(), WaitsInKernel) &&
         ::syscall(SYS_kcmp, parent, Raw(process), KCMP_VM, 0, 0) == 0;
}

// `set` names a signal mask in /proc/PID/status.
bool IsIn(std::string_view set, int signal, HostPid process) {
  const auto signals = StatusNumber(ReadStatus(process), set, 16);
  return signals && (*signals >> (signal - 1) & 1) != 0;
}

// Hides SIGCONT from programs that handle it: they would redraw their screen or
// forward the signal (mpirun).
void Continue(HostPid process) {
  if (IsIn("SigCgt", SIGCONT, process)) {
    auto held = HeldProcess::Hold(process);
    if (held && (*held)->ResumeSilently()) {
      return;
    }
  }
  ::kill(Raw(process), SIGCONT);
}

// `processes`: parents first.
void ContinueAll(HostPid root, const std::vector<HostPid>& processes) {
  ReplaceStopNotices(processes);
  StartTcpDelivery(root);
  for (auto at = processes.rbegin(); at != processes.rend(); ++at) {
    Continue(*at);
  }
  AwaitTcpDeliveryBriefly();
}

// Sends `reminder` now and then, unless it is 0.
Status PollUntilStopped(HostPid process, int reminder) {
  constexpr std::chrono::seconds kLimit{10};
  constexpr int kPollsPerReminder = 100;
  const auto end = std::chrono::steady_clock::now() + kLimit;
  for (int polls = 1; !IsStoppedOrGone(process); ++polls) {
    if (std::chrono::steady_clock::now() > end) {
      return Fail(ErrorCode::kRetry, "process {} does not stop", Raw(process));
    }
    if (polls % kPollsPerReminder == 0) {
      ::kill(Raw(process), reminder);
    }
    std::this_thread::sleep_for(kStopPollInterval);
  }
  return {};
}

}  // namespace

Status AwaitGroupStop(HostPid process) {
  return PollUntilStopped(process, 0);
}

Status EnforceGroupStop(HostPid process) {
  return PollUntilStopped(process, SIGSTOP);
}

bool IsStoppedOrGone(HostPid process) {
  PollSharedTracer();
  auto threads = ThreadsOf(process);
  return !threads || (std::ranges::all_of(*threads, ThreadIsStoppedOrGone) &&
                      HasOnlyThreads(process, *threads));
}

bool StoppedJob::StopMore(HostPid root) {
  ServeTcpDelivery();
  bool found = false;
  const std::vector<HostPid> tree = TreeBelow(root);
  for (HostPid pid : tree) {
    const bool awaited = IsVforkChild(pid);
    if (!awaited && IsStoppedOrGone(pid)) {
      continue;
    }
    found = true;
    auto stopped = std::find(stopped_.begin(), stopped_.end(), pid);
    if (awaited && stopped != stopped_.end()) {
      ::kill(Raw(pid), SIGCONT);
      stopped_.erase(stopped);
    } else if (!awaited && stopped == stopped_.end()) {
      ::kill(Raw(pid), SIGSTOP);
      stopped_.push_back(pid);
    }
  }
  // A process may have forked after the listing, and then stopped.
  return found || TreeBelow(root) != tree;
}

Result<StoppedJob> StoppedJob::Stop(HostPid root, std::chrono::seconds limit) {
  StoppedJob job(root);
  auto end = std::chrono::steady_clock::now() + limit;
  while (job.StopMore(root) || SuspendTcpDelivery()) {
    if (std::chrono::steady_clock::now() > end) {
      return Fail(ErrorCode::kRetry,
                  "a process of the job is blocked in the kernel and cannot be "
                  "stopped");
    }
    std::this_thread::sleep_for(kStopPollInterval);
  }
  for (const HostPid pid : job.stopped_) {
    ContinueStoppedCalls(pid);
    SSI_TRY(AwaitGroupStop(pid));
  }
  return job;
}

StoppedJob::StoppedJob(StoppedJob&& other) noexcept
    : root_(std::exchange(other.root_, std::nullopt)),
      stopped_(std::move(other.stopped_)) {}

StoppedJob::~StoppedJob() {
  if (root_) {
    ContinueAll(*root_, stopped_);
  }
}

// Marks the process with a second SIGSTOP (CRIU's is the first). It stays
// pending until any SIGCONT discards it (signal(7)).
Status KeepStopped(HostPid process) {
  SSI_TRY(AwaitGroupStop(process));
  ::kill(Raw(process), SIGSTOP);
  return {};
}

bool ResumeRestoredJob(HostPid root) {
  auto processes = TreeBelow(root);
  std::erase_if(processes, [](HostPid pid) {
    return AwaitGroupStop(pid) && IsIn("ShdPnd", SIGSTOP, pid);
  });
  ContinueAll(root, processes);
  return std::ranges::contains(processes, root);
}

}  // namespace ssi::checkpoint
