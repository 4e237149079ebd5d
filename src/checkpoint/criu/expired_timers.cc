#include "checkpoint/criu/expired_timers.h"

#include <signal.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <set>
#include <vector>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/processes/held_process.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_order.h"
#include "process/signals/signal_queues.h"

namespace ssi::checkpoint {

namespace {

// The ids of POSIX timers, and this one for ITIMER_REAL.
using TimerIds = std::set<int>;
constexpr int kRealIntervalTimer = -1;

std::optional<int> TimerOf(const siginfo_t& signal) {
  if (signal.si_code == SI_TIMER) {
    return signal.si_timerid;
  }
  return signal.si_signo == SIGALRM && signal.si_code == SI_KERNEL
             ? std::optional(kRealIntervalTimer)
             : std::nullopt;
}

void AddTimersOf(const SignalList& signals, TimerIds& timers) {
  for (const siginfo_t& signal : signals) {
    if (const auto timer = TimerOf(signal)) {
      timers.insert(*timer);
    }
  }
}

void RemoveTimersOf(const criu::SignalQueue& queue, TimerIds& timers) {
  for (const criu::QueuedSignal& queued : queue.signals()) {
    siginfo_t signal{};
    std::memcpy(&signal, queued.info().data(),
                std::min(sizeof signal, queued.info().size()));
    if (const auto timer = TimerOf(signal)) {
      timers.erase(*timer);
    }
  }
}

Status AddPendingTimers(HostPid thread, TimerIds& timers) {
  SignalQueues queues = ReadSignalQueues(thread).value_or(SignalQueues());
  // The job's stop causes these in most processes.
  queues.pending &= ~(SignalBit(SIGCHLD) | SignalBit(SIGSTOP));
  if (queues.pending == 0) {
    return {};
  }
  SSI_ASSIGN(const auto held, HeldProcess::HoldThread(thread));
  for (int signal = 1; signal < NSIG; ++signal) {
    if (queues.IsPending(signal)) {
      SSI_ASSIGN(const auto queued, PeekQueued(thread, signal));
      AddTimersOf(queued.of_thread, timers);
      AddTimersOf(queued.of_process, timers);
    }
  }
  return {};
}

void ArmTimers(const TimerIds& ids, Nanos delay, criu::Timers& timers) {
  const timespec value = InTimespec(delay);
  if (ids.contains(kRealIntervalTimer)) {
    timers.mutable_real()->set_seconds(value.tv_sec);
    timers.mutable_real()->set_microseconds(value.tv_nsec / 1000);
  }
  for (criu::PosixTimer& timer : *timers.mutable_posix()) {
    if (ids.contains(timer.id())) {
      timer.set_seconds(value.tv_sec);
      timer.set_nanoseconds(value.tv_nsec);
    }
  }
}

Status RearmTimersOf(const std::string& images, HostPid pid, Nanos delay) {
  auto image_of = [&images](HostPid thread) {
    return fmt::format("{}/core-{}.img", images, Raw(thread));
  };
  SSI_ASSIGN(const auto threads, ThreadsOf(pid));
  TimerIds missed;
  for (const HostPid thread : threads) {
    SSI_TRY(AddPendingTimers(thread, missed));
  }
  for (const HostPid thread : threads) {
    if (missed.empty()) {
      return {};
    }
    SSI_ASSIGN(const auto image, ReadImage<criu::CoreEntry>(image_of(thread)));
    for (const criu::CoreEntry& core : image.entries) {
      RemoveTimersOf(core.task().pending(), missed);
      RemoveTimersOf(core.thread().pending(), missed);
    }
  }
  return EditImage<criu::CoreEntry>(image_of(pid), [&](criu::CoreEntry& core) {
    ArmTimers(missed, delay, *core.mutable_task()->mutable_timers());
  });
}

}  // namespace

Status RearmExpiredTimers(const std::string& images,
                          std::span<const HostPid> processes, Nanos delay) {
  for (const HostPid pid : processes) {
    SSI_TRY(RearmTimersOf(images, pid, delay));
  }
  return {};
}

}  // namespace ssi::checkpoint
