// AwayCalls: syscalls whose arguments point into shared memory.
#include <linux/futex.h>
#include <sys/syscall.h>

#include "process/kernel.h"
#include "remote/calls/away_calls.h"
#include "supervisor/shared_memory.h"

namespace ssi {

// Returns false if the syscall needs no special handling.
bool AwayCalls::OnSharedMemory(const Notification& call) {
  using Bytes = SharedMappings::Bytes;
  const SharedMappings& areas = parts_.shared_areas;
  const SharedMappings::Use use =
      parts_.files.guest().HasOneThread() && areas.MapsFileElsewhere(call)
          ? SharedMappings::Use()
          : areas.UseBy(call);
  uses_shared_memory_ =
      use.bytes != Bytes::kNotShared ||
      (uses_shared_memory_ && call.number == SYS_restart_syscall);
  if (use.bytes <
      (call.number == SYS_futex ? Bytes::kCoherent : Bytes::kAtHome)) {
    return false;
  }
  current_ = &counts_[{supervisor::CallClass::kHome, call.number}];
  ++current_->calls;
  if (use.bytes <= Bytes::kAtHome && SendOnMemory(call)) {
    areas.job_memory().Want(*use.ownership);
  } else if (use.bytes == Bytes::kMoving ||
             (use.bytes == Bytes::kAtHome &&
              areas.job_memory().Need(*use.ownership))) {
    parts_.thread.AddHold(GuestThread::kHoldMemory);
    Answer(kRestartNoIntr);
  } else {
    ComeHome(call, "the call operates on shared memory");
  }
  return true;
}

// Forwards a syscall that home can execute on the same address.
bool AwayCalls::SendOnMemory(const Notification& call) {
  const auto* row = supervisor::FindHomeMemoryCall(call.number, call.args);
  if (row == nullptr || (row->args[3].kind == supervisor::ArgKind::kStruct &&
                         parts_.shared_areas.Had(call.args[3]))) {
    return false;
  }
  // A wait with an absolute deadline can be restarted on any owner node.
  return parts_.forwarder.Forward(
      *row, call.args, [this, call](std::int64_t result) {
        if (result == -ETIMEDOUT && call.number == SYS_futex) {
          OnFutexTimeout(call);
        } else {
          Answer(result == kRestartBlock ? kRestartNoHand : result);
        }
      });
}

// The deadline has passed by home's clock, and the guest's may lag behind that.
// Then the thread sleeps for the difference, and makes the call again.
void AwayCalls::OnFutexTimeout(const Notification& call) {
  const auto deadline = ReadTimeout(parts_.thread_id, RemoteAddr{call.args[3]});
  Nanos left{};
  if (deadline && (call.args[1] & FUTEX_CLOCK_REALTIME) == 0) {
    left = parts_.forwarder.Until(*deadline);
  } else if (deadline &&
             parts_.realtime.By() != supervisor::Realtime::kNotified) {
    left = *deadline - parts_.clock.Real();
  }
  if (left <= Nanos(0)) {
    Answer(-ETIMEDOUT);
    return;
  }
  // Sleep in slices, since a migration may have been requested before the sleep
  // begins.
  constexpr Nanos kSlice = std::chrono::milliseconds(10);
  parts_.sleeper.GoOn({SYS_nanosleep, {}, std::min(left, kSlice)},
                      [this](std::int64_t) {
                        (void)parts_.sleeper.TakePending();
                        Answer(kRestartNoIntr);
                      });
}

}  // namespace ssi
