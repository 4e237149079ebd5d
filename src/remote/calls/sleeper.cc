#include "remote/calls/sleeper.h"

#include <sys/syscall.h>
#include <time.h>

#include <algorithm>
#include <cerrno>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/time/clock_offsets.h"

namespace ssi {

namespace {

constexpr std::uint64_t kAbsolute = 1;  // TIMER_ABSTIME

// The clocks that are the same for every process of a time namespace, or
// whose difference to the guest's does not matter for a relative sleep.
bool IsCommonClock(std::uint64_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC ||
         clock == CLOCK_BOOTTIME || clock == CLOCK_TAI;
}

}  // namespace

std::optional<Nanos> ReadTimeout(HostPid thread, RemoteAddr at) {
  auto value = ReadObject<timespec>(thread, at);
  if (!value || value->tv_sec < 0 || value->tv_nsec < 0 ||
      value->tv_nsec >= 1'000'000'000) {
    return std::nullopt;
  }
  constexpr std::int64_t kMaxSeconds = std::int64_t{1} << 32;  // 136 years
  value->tv_sec = std::min<std::int64_t>(value->tv_sec, kMaxSeconds);
  return InNanos(*value);
}

bool Sleeper::Begin(int nr, const CallArgs& args, Finish finish) {
  bool simple = nr == SYS_nanosleep;
  if (!simple && (nr != SYS_clock_nanosleep || !IsCommonClock(args[0]))) {
    return false;
  }
  if (!simple && (args[1] & kAbsolute) != 0) {
    // The clock may have a time namespace offset, be set, or advance during
    // suspend, all of which move the deadline. The kernel handles that, and
    // restarts absolute sleeps exactly.
    return false;
  }
  auto time = ReadTimeout(guest_, RemoteAddr{simple ? args[0] : args[2]});
  if (!time) {
    return false;
  }
  call_ = PendingCall{static_cast<std::uint64_t>(nr), args, {}};
  Start(*time, std::move(finish));
  return true;
}

void Sleeper::GoOn(const PendingCall& pending, Finish finish) {
  call_ = pending;
  Start(pending.left, std::move(finish));
}

void Sleeper::Start(Nanos left, Finish finish) {
  left = std::max(left, Nanos(0));
  end_ = clock_.Monotonic() + left;
  finish_ = std::move(finish);
  timer_.Start(left, [this] {
    auto done = std::exchange(finish_, nullptr);
    done(0);
  });
}

void Sleeper::Interrupt(InterruptedBy by) {
  if (!Sleeping()) {
    return;
  }
  timer_.Stop();
  Nanos left = std::max(Nanos(0), end_ - clock_.Monotonic());
  auto done = std::exchange(finish_, nullptr);
  if (!WriteRemaining(left) && by == InterruptedBy::kSignal) {
    done(-EFAULT);
    return;
  }
  call_.left = left;
  pending_ = call_;
  done(kRestartBlock);
}

bool Sleeper::WriteRemaining(Nanos left) {
  RemoteAddr at{call_.number == SYS_nanosleep ? call_.args[1] : call_.args[3]};
  return Raw(at) == 0 || WriteObject(guest_, at, InTimespec(left));
}

std::optional<PendingCall> Sleeper::TakePending() {
  return std::exchange(pending_, std::nullopt);
}

}  // namespace ssi
