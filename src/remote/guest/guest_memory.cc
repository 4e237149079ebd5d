// Guest: the Sharer interface (remote/memory/remote_job_memory.h). A thread
// that accesses shared memory owned by home is stopped until home has executed
// the instruction (process/tracing/remote_access.h), or until the memory has
// migrated here.
#include <linux/futex.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "process/kernel.h"
#include "process/robust_list.h"
#include "process/time/cpu_time.h"
#include "remote/body/hidden_faults.h"
#include "remote/guest/faulting_access.h"
#include "remote/guest/guest.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

std::uint64_t RobustHeadOf(HostPid thread) {
  std::uint64_t head = 0;
  std::size_t size = 0;
  return ::syscall(SYS_get_robust_list, Raw(thread), &head, &size) == 0 ? head
                                                                        : 0;
}

// The kernel must be able to access a robust lock when its holder dies.
bool TakesRobustLock(HostPid thread, const RemoteAccess& remote_access) {
  constexpr std::uint8_t kLockPrefix = 0xf0;
  if (remote_access.code[0] != kLockPrefix) {
    return false;
  }
  const auto list =
      ReadObject<RobustList>(thread, RemoteAddr{RobustHeadOf(thread)});
  return list && list->pending != 0;
}

// A loop over an array would pay a round trip for each element, whereas a lock
// or a counter is always at the same few addresses.
bool SweepsMemory(GuestTask& task, std::uint64_t address) {
  constexpr std::size_t kMaxAddresses = 512;
  task.touched.insert(address);
  if (task.touched.size() < kMaxAddresses) {
    return false;
  }
  task.touched.clear();
  return true;
}

// Detects a thread that does little but copy, such as a busy database client.
// Locks and counters alone do not send a thread home: it may merely be
// spinning.
bool CopiesConstantly(GuestTask& task, const FaultingAccess& access) {
  constexpr std::int64_t kMinAccesses = 1024;
  auto& recent = task.recent_accesses;
  if (++recent.count < kMinAccesses ||
      access.kind() == RemoteInstruction::Kind::kGeneral) {
    return false;
  }
  const Nanos cpu(TimeOnCpu(task.here()).value_or(0));
  const bool is_constant = cpu - recent.cpu < recent.count * kRemoteAccessCost;
  recent = {0, cpu};
  return is_constant;
}

// Returns why the thread needs the memory on its own node, or nullptr.
const char* WhyNotForwarded(GuestTask& task,
                            const std::optional<FaultingAccess>& access,
                            std::uint64_t address) {
  if (access && TakesRobustLock(task.here(), access->request())) {
    return "it takes a robust lock in shared memory";
  }
  return !access || SweepsMemory(task, address) ||
                 CopiesConstantly(task, *access)
             ? "it computes on or copies its shared memory"
             : nullptr;
}

// Otherwise the kernel would resume the wait through restart_syscall, unseen,
// on an empty file. A wait with a relative timeout gets a spurious wakeup,
// which futex(2) allows.
void EndFutexWait(const Tracee& tracee, const SharedMappings& areas) {
  auto registers = tracee.GetRegisters();
  if (!registers || !areas.Had(registers->args()[0])) {
    return;
  }
  if (registers->AboutToRestart(SYS_restart_syscall)) {
    registers->UndoRestart(kRestartBlock);
  }
  const std::uint64_t nr = registers->call_number();
  const int command = static_cast<int>(registers->args()[1]) & FUTEX_CMD_MASK;
  if (!registers->InCall() || registers->result() != kRestartBlock ||
      (nr != SYS_futex && nr != SYS_restart_syscall)) {
    return;
  }
  if (command == FUTEX_WAIT_BITSET) {
    registers->SetInterrupted(SYS_futex, kRestartNoHand);
  } else if (command == FUTEX_WAIT) {
    registers->FinishCall(0);
  }
  (void)tracee.SetRegisters(*registers);
}

}  // namespace

// ---- ownership transfer -----------------------------------------------------

void Guest::HoldForMemory() {
  Hold(GuestThread::kHoldMemory);
  OrderFilesWithMemory();
  for (auto& [here, task] : tasks_) {
    if (task->thread.place() == GuestThread::Place::kNotified &&
        task->calls.UsesSharedMemory()) {
      task->forwarder.Cancel();
      task->sleeper.Interrupt();
    }
  }
}

bool Guest::IsStoppedForMemory() const {
  if (!files_.fences().MayShareMemory()) {
    return false;
  }
  return !life_.IsOver() && std::ranges::all_of(tasks_, [](const auto& entry) {
    const GuestTask& task = *entry.second;
    return task.thread.Stopped()
               ? !task.forwarder.Outstanding()
               : task.thread.place() == GuestThread::Place::kNotified &&
                     !task.calls.UsesSharedMemory();
  });
}

void Guest::OnMemoryLeaves() {
  bool holds_lock = false;
  for (auto& [here, task] : tasks_) {
    if (task->thread.Stopped()) {
      EndFutexWait(task->thread.tracee(), shared_areas_);
    }
    holds_lock |= UsesRobustLock(here, RobustHeadOf(here));
  }
  if (holds_lock) {
    Hold(GuestThread::kHoldHome);
    wire::ComeHome come;
    come.set_number(-1);
    come.set_returns(true);
    come.set_reason(
        "it holds a robust lock, and its shared memory is returning home");
    hooks_.come_home(come);
  }
}

void Guest::OnMemorySettled() {
  OrderFilesWithMemory();
  if (!shared_areas_.AnyInTransit()) {
    Drop(GuestThread::kHoldMemory);
  }
}

std::optional<HostPid> Guest::ThreadIfPid(HomePid pid) const {
  return pid == tracked_image_.pid && life_.Lives() && !life_.IsLeaving() &&
                 tracked_image_.states.dumpable != 0
             ? std::optional(body_->living())
             : std::nullopt;
}

// ---- remote accesses --------------------------------------------------------

// Handles a SIGBUS stop. Returns false if the fault is not in shared memory.
bool Guest::OnRemoteAccess(GuestTask& task) {
  using Bytes = SharedMappings::Bytes;
  const Tracee& tracee = task.thread.tracee();
  const auto info = tracee.GetSignalInfo();
  const auto before = tracee.GetRegisters();
  if (!info || !before || info->si_code != BUS_ADRERR) {
    return false;
  }
  const auto address = reinterpret_cast<std::uint64_t>(info->si_addr);
  const SharedMappings::Use use = shared_areas_.At(task.here(), address);
  if (use.bytes == Bytes::kNotShared) {
    return false;
  }
  (void)SuppressFault(*body_, tracee, task.signals);
  auto access = FaultingAccess::Read(tracee, *before, shared_areas_);
  if (life_.IsLeaving() || use.bytes == Bytes::kMoving) {
    task.thread.GoOn();  // it is held, and retries when it resumes
  } else if (use.bytes != Bytes::kAtHome) {
    ComeHomeForSignal(task, "it faulted in its shared memory");
  } else if (const char* why = WhyNotForwarded(task, access, address)) {
    if (shared_areas_.job_memory().Need(*use.ownership)) {
      task.thread.AddHold(GuestThread::kHoldMemory);
      task.thread.LeaveStop();
    } else {
      ComeHomeForSignal(task, why);
    }
  } else {
    task.thread.AddHold(GuestThread::kHoldRemoteAccess);
    task.calls.CountStop(supervisor::CallClass::kHome,
                         supervisor::kRemoteAccessNumber);
    task.forwarder.ForwardRemoteAccess(
        access->request(), access->operands(),
        [this, &task,
         sent = *access](std::span<const std::byte> reply) mutable {
          if (!sent.Complete(reply)) {
            ComeHomeForSignal(task, "it faulted in its shared memory");
          }
          task.thread.DropHold(GuestThread::kHoldRemoteAccess);
        });
    // Answer waiting signal offers now: the stop requested for them will not
    // come, and the agent is blocked until it has the answer.
    task.away_signals.OnCallTaken();
    shared_areas_.job_memory().Want(*use.ownership);
  }
  return true;
}

}  // namespace ssi
