#include "deputy/calls/home_threads.h"

#include <algorithm>

namespace ssi {

HomeThread::HomeThread(const Parts& parts, const StandInThread& thread,
                       CallServer::Hooks call_hooks,
                       HomeSignals::Hooks signal_hooks)
    : tid(thread.tid()),
      signals{parts.signals, thread.image.signal_mask},
      executor(*thread.window, parts.waiter),
      traced({parts.pid, thread.tracee, parts.stand_in.AgentCodeOf(thread),
              *thread.window}),
      calls({parts.pid, tid, parts.clock, executor, signals, parts.own_files,
             parts.children, parts.stand_in.AgentCodeOf(thread)},
            std::move(call_hooks)),
      home_signals(
          HomeSignals::Parts{parts.pid, traced,
                             parts.stand_in.AgentCodeOf(thread), executor,
                             calls, signals, parts.group_stop, parts.origins},
          std::move(signal_hooks)) {
  calls.SetRestartBuffer(thread.wait_memory);
}

HomeThread* HomeThreads::Find(HostPid tid) const {
  auto found = threads_.find(tid);
  return found == threads_.end() ? nullptr : found->second.get();
}

void HomeThreads::Add(std::unique_ptr<HomeThread> thread) {
  HomeThread& added = *thread;
  threads_[added.tid] = std::move(thread);
  if (holding_) {
    added.home_signals.Hold([this] { CheckHeld(); });
  }
}

void HomeThreads::Remove(HostPid tid) {
  auto found = threads_.find(tid);
  if (found == threads_.end()) {
    return;
  }
  for (const auto& [nr, count] : found->second->calls.counts()) {
    counted_[nr] += count;
  }
  past_generations_ += found->second->executor.submitted() + 1;
  threads_.erase(found);
  origins_.Forget(tid);
  unquiet_.erase(tid);
  CheckHeld();
  CheckIdle();
  CheckQuiet();
}

void HomeThreads::Clear() {
  for (const auto& [tid, thread] : threads_) {
    past_generations_ += thread->executor.submitted() + 1;
  }
  threads_.clear();
  own_files_.Forget();
  origins_ = {};
  counted_.clear();
  when_held_ = nullptr;
  when_idle_ = nullptr;
  when_quiet_ = nullptr;
  unquiet_.clear();
  holding_ = false;
}

void HomeThreads::Poll(HostPid tid) const {
  if (auto* thread = Find(tid)) {
    thread->executor.Poll();
  }
}

void HomeThreads::Hold(std::function<void()> then) {
  when_held_ = std::move(then);
  holding_ = true;
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.Hold([this] { CheckHeld(); });
  }
}

void HomeThreads::CheckHeld() {
  bool held =
      holding_ &&
      std::all_of(threads_.begin(), threads_.end(), [](const auto& entry) {
        return entry.second->home_signals.held();
      });
  if (held && when_held_) {
    std::exchange(when_held_, nullptr)();
  }
}

void HomeThreads::Release() {
  holding_ = false;
  when_held_ = nullptr;
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.Release();
  }
}

void HomeThreads::ReleaseAndOffer(std::function<void()> then) {
  when_quiet_ = std::move(then);
  unquiet_.clear();
  for (auto& [tid, thread] : threads_) {
    unquiet_.insert(tid);
    thread->home_signals.AwaitQuiet([this, tid] {
      unquiet_.erase(tid);
      CheckQuiet();
    });
  }
  Release();
}

void HomeThreads::CheckQuiet() {
  if (unquiet_.empty() && when_quiet_) {
    std::exchange(when_quiet_, nullptr)();
  }
}

void HomeThreads::RetryHolds() {
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.TryToHold();
  }
}

void HomeThreads::WhenIdle(std::function<void()> then) {
  when_idle_ = std::move(then);
  for (auto& [tid, thread] : threads_) {
    thread->executor.WhenIdle(when_idle_ ? [this] { CheckIdle(); }
                                         : std::function<void()>());
  }
}

void HomeThreads::CheckIdle() {
  bool idle = std::all_of(
      threads_.begin(), threads_.end(),
      [](const auto& entry) { return entry.second->executor.Idle(); });
  if (idle && when_idle_) {
    std::exchange(when_idle_, nullptr)();
  }
}

std::optional<std::uint64_t> HomeThreads::IdleGeneration() const {
  std::uint64_t sum = past_generations_;
  for (const auto& [tid, thread] : threads_) {
    if (!thread->executor.Idle()) {
      return std::nullopt;
    }
    sum += thread->executor.submitted();
  }
  return empty() ? std::nullopt : std::optional(sum);
}

bool HomeThreads::IsAnyIdle() const {
  return std::ranges::any_of(threads_, [](const auto& entry) {
    return entry.second->executor.Idle();
  });
}

void HomeThreads::MakeCalls(std::vector<AgentCall> calls, CallsMade made) {
  const auto best =
      std::ranges::min_element(threads_, {}, [](const auto& entry) {
        return std::pair(entry.second->ending.has_value(),
                         !entry.second->executor.Idle());
      });
  if (best == threads_.end()) {
    return;
  }
  HomeThread& thread = *best->second;
  thread.internal_jobs.push_back(CallsJob(
      std::move(calls), [&thread, made = std::move(made)](auto results) {
        thread.internal_jobs.pop_front();
        made(results);
      }));
  thread.executor.Submit(*thread.internal_jobs.back());
}

bool HomeThreads::StopLater() const {
  return std::any_of(threads_.begin(), threads_.end(), [](const auto& entry) {
    return entry.second->home_signals.stop_later();
  });
}

std::uint64_t HomeThreads::MaskOf(HostPid tid) const {
  const auto* thread = Find(tid);
  return thread == nullptr ? kAllSignals : thread->signals.mask;
}

void HomeThreads::GiveUpOffers() {
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.GiveUpOffer();
  }
}

bool HomeThreads::Offers() const {
  return std::any_of(threads_.begin(), threads_.end(), [](const auto& entry) {
    return entry.second->home_signals.Offers();
  });
}

void HomeThreads::KeepSignals() {
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.KeepSignals();
  }
}

void HomeThreads::OfferAgain() {
  for (auto& [tid, thread] : threads_) {
    thread->home_signals.OfferAgain();
  }
}

std::map<int, std::uint64_t> HomeThreads::Counts() const {
  auto counts = counted_;
  for (const auto& [tid, thread] : threads_) {
    for (const auto& [nr, count] : thread->calls.counts()) {
      counts[nr] += count;
    }
  }
  return counts;
}

}  // namespace ssi
