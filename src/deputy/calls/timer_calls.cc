#include "deputy/calls/timer_calls.h"

#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#include <algorithm>
#include <cstring>

#include "deputy/calls/call_buffer.h"

namespace ssi {

using supervisor::LaidOutCall;

namespace {

template <typename Setting>
std::optional<Setting> Read(std::span<const std::byte> bytes) {
  Setting setting{};
  if (bytes.size() != sizeof setting) {
    return std::nullopt;
  }
  std::memcpy(&setting, bytes.data(), sizeof setting);
  return setting;
}

template <typename Setting>
void Write(const Setting& setting, std::span<std::byte> bytes) {
  if (bytes.size() == sizeof setting) {
    std::memcpy(bytes.data(), &setting, sizeof setting);
  }
}

// Mirrors the kernel's timeval_valid and itimerspec64_valid.
bool IsTime(const timeval& value) {
  return value.tv_sec >= 0 && value.tv_usec >= 0 && value.tv_usec < 1'000'000;
}
bool IsTime(const timespec& value) {
  return value.tv_sec >= 0 && value.tv_nsec >= 0 &&
         value.tv_nsec < 1'000'000'000;
}

// Converts to nanoseconds, clamped to a century.
template <typename Time>
Nanos InBounds(const Time& value) {
  constexpr std::int64_t kMaxSeconds = 3'155'760'000;
  return value.tv_sec < kMaxSeconds ? ssi::InNanos(value)
                                    : std::chrono::seconds(kMaxSeconds);
}

// If the setting in `bytes` is valid, moves its times to `timer` and zeroes it.
template <typename Setting>
void TakeTimes(std::span<std::byte> bytes, CpuTimer& timer) {
  auto setting = Read<Setting>(bytes);
  if (setting && IsTime(setting->it_value) && IsTime(setting->it_interval)) {
    timer.left = InBounds(setting->it_value);
    timer.interval = InBounds(setting->it_interval);
    std::ranges::fill(bytes, std::byte{0});
  }
}

bool IsInterval(int nr) {
  return nr == SYS_getitimer || nr == SYS_setitimer;
}

// Returns the CPU-time timer that `call` refers to; nullopt for other clocks.
std::optional<CpuTimer> TimerOf(const LaidOutCall& call,
                                const CpuTimerWatch& watch) {
  CpuTimer timer;
  if (IsInterval(call.nr)) {
    auto which = static_cast<int>(call.args[0]);
    if (which != ITIMER_VIRTUAL && which != ITIMER_PROF) {
      return std::nullopt;
    }
    timer.user_only = which == ITIMER_VIRTUAL;
    timer.of =
        timer.user_only ? CpuTimer::Of::kVirtual : CpuTimer::Of::kProfile;
    timer.line.signal = timer.user_only ? SIGVTALRM : SIGPROF;
    return timer;
  }
  timer.line.id = static_cast<int>(call.args[0]);
  const CpuTimer* known = watch.Find(timer);
  return known == nullptr ? std::nullopt : std::optional(*known);
}

// Writes the timer's setting to the buffer of argument `arg`.
void Show(const CpuTimer& timer, const LaidOutCall& call, std::uint8_t arg,
          std::span<std::byte> window) {
  auto bytes = BufferOf(call, arg, window);
  if (IsInterval(call.nr)) {
    Write(itimerval{InTimeval(timer.interval), InTimeval(timer.left)}, bytes);
  } else {
    Write(itimerspec{InTimespec(timer.interval), InTimespec(timer.left)},
          bytes);
  }
}

}  // namespace

void TimerCalls::Before(const LaidOutCall& call, std::span<std::byte> window,
                        const CpuTimerWatch& watch) {
  timer_.reset();
  switch (call.nr) {
    case SYS_getitimer:
    case SYS_timer_gettime:
    case SYS_timer_getoverrun:
    case SYS_timer_delete:
      timer_ = TimerOf(call, watch);
      return;
    case SYS_setitimer:
    case SYS_timer_settime:
      timer_ = TimerOf(call, watch);
      if (timer_) {
        timer_->left = timer_->interval = Nanos(0);
        call.nr == SYS_setitimer
            ? TakeTimes<itimerval>(BufferOf(call, 1, window), *timer_)
            : TakeTimes<itimerspec>(BufferOf(call, 2, window), *timer_);
      }
      return;
    default:
      return;
  }
}

std::int64_t TimerCalls::After(const LaidOutCall& call, std::int64_t result,
                               std::span<std::byte> window,
                               CpuTimerWatch& watch) {
  if (result < 0) {
    return result;
  }
  if (call.nr == SYS_timer_create) {
    Made(call, window, watch);
  }
  if (!timer_) {
    return result;
  }
  CpuTimer timer = *std::exchange(timer_, std::nullopt);
  switch (call.nr) {
    case SYS_getitimer:
    case SYS_timer_gettime:
      Show(watch.Show(timer), call, 1, window);
      return result;
    case SYS_setitimer:
      Show(watch.Show(timer), call, 2, window);
      watch.Set(timer, false);
      return result;
    case SYS_timer_settime:
      Show(watch.Show(timer), call, 3, window);
      watch.Set(timer, (call.args[1] & TIMER_ABSTIME) != 0);
      return result;
    case SYS_timer_getoverrun:
      return watch.Overrun(timer);
    default:  // timer_delete
      watch.Forget(timer);
      return result;
  }
}

void TimerCalls::Made(const LaidOutCall& call, std::span<std::byte> window,
                      CpuTimerWatch& watch) const {
  auto id = Read<int>(BufferOf(call, 2, window));
  if (!id || !CpuClockOf(static_cast<clockid_t>(call.args[0]))) {
    return;
  }
  for (const TimerLine& line : ReadTimers(process_)) {
    auto timer = line.id == *id ? CpuTimerOf(line, process_, thread_)
                                : Result<std::optional<CpuTimer>>();
    if (timer && *timer) {
      watch.Set(**timer, false);
    }
  }
}

}  // namespace ssi
