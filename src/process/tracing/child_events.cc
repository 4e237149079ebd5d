#include "process/tracing/child_events.h"

#include <signal.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

// The most recent first; 0 marks a free place.
thread_local std::array<HostPid, 16> expected_threads{};

Nanos PauseAfterSearch(Nanos cost) {
  constexpr Nanos kNegligible = 15us;
  constexpr int kPauseRatio = 30;
  return std::clamp<Nanos>((cost - kNegligible) * kPauseRatio, 0ms, 50ms);
}

}  // namespace

void ChildEvents::Expect(HostPid thread) {
  auto& all = expected_threads;
  auto* const place = std::find(all.begin(), all.end() - 1, thread);
  *place = thread;
  std::rotate(all.begin(), place, place + 1);
}

void ChildEvents::OnSignal(const signalfd_siginfo& signal) {
  if (signal.ssi_code > 0) {  // from the kernel
    Expect(HostPid{static_cast<pid_t>(signal.ssi_pid)});
  }
  Poll();
}

void ChildEvents::Poll() {
  PollExpected();
  if (clock_.Monotonic() >= next_sweep_ && Sweep()) {
    timer_.Stop();
  } else if (!timer_.running()) {
    timer_.Start(std::max<Nanos>(next_sweep_ - clock_.Monotonic(), 500us),
                 [this] { Poll(); });
  }
  hooks_.polled();
}

void ChildEvents::PollExpected() {
  const auto threads = expected_threads;  // the handlers change them
  for (const HostPid thread : threads) {
    if (thread == HostPid{}) {
      continue;
    }
    if (const auto stop = Tracee(thread).PeekNow(); !stop) {
      std::ranges::replace(expected_threads, thread, HostPid{});
    } else if (*stop) {
      Deliver(thread, **stop);
    }
  }
}

// The kernel searches in a fixed order, so busy threads hide others too.
bool ChildEvents::Sweep() {
  const Nanos end = clock_.Monotonic() + 2ms;
  for (HostPid last{};;) {
    const Nanos before = CpuTimeOfThisThread();
    const auto event = PeekAnyChild();
    next_sweep_ =
        clock_.Monotonic() + PauseAfterSearch(CpuTimeOfThisThread() - before);
    if (!event) {
      PollSharedTracer();
      return true;
    }
    if (std::exchange(last, event->first) == event->first ||
        clock_.Monotonic() > end) {
      return PollAll();
    }
    Deliver(event->first, event->second);
  }
}

bool ChildEvents::PollAll() {
  if (clock_.Monotonic() < next_full_poll_) {
    return false;
  }
  const Nanos before = CpuTimeOfThisThread();
  PollSharedTracer();
  hooks_.poll_all();
  next_full_poll_ =
      clock_.Monotonic() + PauseAfterSearch(CpuTimeOfThisThread() - before);
  return true;
}

void ChildEvents::Deliver(HostPid thread, const Stop& stop) {
  SharedTracer* shared = SharedTracer::Current();
  if (shared != nullptr && stop.kind == Stop::Kind::kSeccomp) {
    shared->Poll();  // stays for a burst of trapped calls
  } else if (shared == nullptr || !shared->Intercept(thread, stop)) {
    hooks_.on_event({FindProcess(thread), thread, stop});
  }
}

HostPid ChildEvents::FindProcess(HostPid thread) {
  if (IsProcess(thread)) {
    return thread;
  }
  if (::tgkill(Raw(last_process_), Raw(thread), 0) != 0) {
    last_process_ = ProcessOf(thread);
  }
  return last_process_;
}

}  // namespace ssi
