// A thread uses memory whose bytes are at home (process/touch.h): it stands
// still until home has executed that instruction.
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/robust_list.h"
#include "remote/body/hidden_faults.h"
#include "remote/guest/guest.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

// When its owner ends, the kernel has to reach the lock.
bool TakesRobustLock(HostPid thread, const Touch& touch) {
  constexpr std::uint8_t kLockPrefix = 0xf0;
  std::uint64_t head = 0;
  std::size_t size = 0;
  if (touch.code[0] != kLockPrefix ||
      ::syscall(SYS_get_robust_list, Raw(thread), &head, &size) != 0) {
    return false;
  }
  const auto list = ReadObject<RobustList>(thread, RemoteAddr{head});
  return list && list->pending != 0;
}

}  // namespace

// In the stop for a SIGBUS. False where that is none of this.
bool Guest::OnTouch(GuestTask& task) {
  const Tracee& tracee = task.thread.tracee();
  const auto info = tracee.GetSignalInfo();
  const auto before = tracee.GetRegisters();
  if (!info || !before || info->si_code != BUS_ADRERR ||
      !home_memory_.Has(task.here(),
                        reinterpret_cast<std::uint64_t>(info->si_addr))) {
    return false;
  }
  (void)ForgivesFault(*body_, tracee, task.signals);
  Touch touch{StateOf(*before)};
  const std::size_t size =
      ProcessMemory(task.here())
          .Read(before->ip(), std::as_writable_bytes(std::span(touch.code)));
  const std::size_t length = LengthOfTouch(std::span(touch.code).first(size));
  if (life_.IsLeaving()) {
    task.thread.GoOn();  // it is held, and makes it where it goes on
  } else if (length == 0) {
    ComeHomeForSignal(task, "it computes with its shared memory, or copies it");
  } else if (TakesRobustLock(task.here(), touch)) {
    ComeHomeForSignal(task, "it takes a robust lock in shared memory");
  } else {
    task.thread.AddHold(GuestThread::kHoldTouch);
    task.calls.CountStop(supervisor::CallClass::kHome,
                         supervisor::kTouchNumber);
    task.forwarder.ForwardTouch(
        touch, [this, &task, before = *before, length](const auto& state) {
          if (state) {
            (void)task.thread.tracee().SetRegisters(
                AfterTouch(before, *state, length));
          } else {
            ComeHomeForSignal(task, "it has a fault in its shared memory");
          }
          task.thread.DropHold(GuestThread::kHoldTouch);
        });
    // A stop that was asked for to judge an offer does not come any more, and
    // the agent does nothing before it has the answer.
    task.away_signals.OnCallTaken();
  }
  return true;
}

}  // namespace ssi
