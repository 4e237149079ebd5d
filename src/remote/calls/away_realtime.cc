// AwayCalls: syscalls on CLOCK_REALTIME when the guest does not use this
// node's.
#include <linux/futex.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "base/files.h"
#include "process/memory/memory.h"
#include "remote/calls/away_calls.h"

namespace ssi {

using supervisor::CallClass;

GuestRealtime GuestRealtime::For(bool of_home) {
  const char* ahead = std::getenv("SSI_REALTIME_AHEAD");
  auto seconds =
      ParseNumber<std::int64_t>(ahead == nullptr ? std::string_view() : ahead);
  return {of_home, std::chrono::seconds(seconds.value_or(0))};
}

bool AwayCalls::OnRealtime(const Notification& call) {
  // This is the only operation that keeps its deadline across a stop; the
  // kernel restarts the others from the beginning.
  constexpr std::uint64_t kWait = FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME;
  if (call.number == SYS_futex &&
      (call.args[1] & ~std::uint64_t{FUTEX_PRIVATE_FLAG}) == kWait) {
    current_ = &counts_[{CallClass::kLocalTold, call.number}];
    ++current_->calls;
    WaitByHomeClock(call);
    return true;
  }
  const auto* row = supervisor::FindHomeClockCall(call.number, call.args);
  if (row == nullptr) {
    return false;
  }
  current_ = &counts_[{CallClass::kHome, call.number}];
  ++current_->calls;
  if (parts_.realtime.of_home) {
    if (!parts_.forwarder.Forward(*row, call.args,
                                  [this](auto result) { Answer(result); })) {
      ComeHome(call, row->note);
    }
  } else if (call.number == SYS_clock_nanosleep) {
    Sleep(call);
  } else {
    ++current_->answered_here;
    Answer(SimulateRealtime(call));
  }
  return true;
}

// Handles a futex wait with a CLOCK_REALTIME deadline (pthread_cond_timedwait,
// sem_timedwait). The local kernel waits on its own clock, so the program's
// timespec is overwritten with the converted deadline. Once the kernel has read
// it, the thread is stopped to restore it. The wait then continues with the
// kernel's saved deadline (restart_syscall).
void AwayCalls::WaitByHomeClock(const Notification& call) {
  RemoteAddr at{call.args[3]};
  auto limit = ReadObject<timespec>(parts_.thread_id, at);
  constexpr std::int64_t kMaxSeconds = std::int64_t{1} << 33;
  if (!limit || limit->tv_sec < 0 || limit->tv_sec > kMaxSeconds ||
      !parts_.realtime.of_home || parts_.thread.Torn()) {
    ByKernel();
    return;
  }
  auto to_local = [this, until = InNanos(*limit)](std::uint8_t,
                                                  std::span<std::byte> bytes) {
    timespec home{};
    std::memcpy(&home, bytes.data(), std::min(bytes.size(), sizeof home));
    // Home's clock has advanced since it was read, which can only lengthen the
    // wait.
    Nanos here =
        std::max(Nanos(0), parts_.clock.Real() + (until - InNanos(home)));
    constexpr std::int64_t kSecond = 1'000'000'000;
    timespec local{here.count() / kSecond, here.count() % kSecond};
    std::memcpy(bytes.data(), &local, std::min(bytes.size(), sizeof local));
  };
  auto wait = [this, at, before = *limit](std::int64_t result) {
    if (IsRestart(result)) {
      Answer(kRestartNoIntr);
      return;
    }
    if (result == 0) {
      saved_deadline_ = {at, before};
      parts_.thread.RequestStop();
    }
    parts_.thread.ContinueInKernel();
  };
  const auto* row =
      supervisor::FindHomeClockCall(SYS_clock_gettime, {CLOCK_REALTIME});
  (void)parts_.forwarder.Forward(*row, {CLOCK_REALTIME, Raw(at)}, wait,
                                 to_local);
}

void AwayCalls::RestoreDeadline() {
  if (auto changed = std::exchange(saved_deadline_, std::nullopt)) {
    (void)WriteObject(parts_.thread_id, changed->at, changed->before);
  }
}

std::int64_t AwayCalls::SimulateRealtime(const Notification& call) const {
  Nanos now = parts_.clock.Real() + parts_.realtime.ahead;
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::int64_t seconds = now.count() / kSecond;
  auto write = [this](std::uint64_t at, const auto& value) {
    return at == 0 || WriteObject(parts_.thread_id, RemoteAddr{at}, value);
  };
  switch (call.number) {
    case SYS_time:
      return write(call.args[0], seconds) ? seconds : -EFAULT;
    case SYS_gettimeofday: {
      timeval day{seconds, now.count() % kSecond / 1000};
      struct timezone none {};
      return write(call.args[0], day) && write(call.args[1], none) ? 0
                                                                   : -EFAULT;
    }
    default:
      return write(call.args[1], timespec{seconds, now.count() % kSecond})
                 ? 0
                 : -EFAULT;
  }
}

}  // namespace ssi
