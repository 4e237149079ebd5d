#include "supervisor/tracer/notified_calls.h"

#include <poll.h>

#include "process/procfs/thread_call.h"
#include "process/time/cpu_time.h"

namespace ssi {

void NotifiedCalls::AddListener(UniqueFd fd) {
  auto watch = std::make_unique<ReadWatch>(loop_, fd.get(), hooks_.on_ready);
  listeners_.push_back({std::move(fd), std::move(watch)});
}

void NotifiedCalls::Poll() {
  for (auto at = listeners_.begin(); at != listeners_.end();) {
    const int fd = at->fd.get();
    while (const auto next =
               Notifications(fd).Receive().value_or(std::nullopt)) {
      deferred_[next->thread] = {fd, *next};
    }
    if (pollfd ended{fd, 0, 0};
        ::poll(&ended, 1, 0) > 0 && (ended.revents & POLLHUP) != 0) {
      std::erase_if(deferred_, [fd](const auto& call) {
        return call.second.listener == fd;
      });
      at = listeners_.erase(at);
    } else {
      ++at;
    }
  }
  for (const auto& [thread, call] : std::exchange(followed_, {})) {
    if (deferred_.contains(thread) || HasReturned(call)) {
      hooks_.after(thread);
    } else {
      followed_[thread] = call;
    }
  }
  for (const auto& [thread, call] : std::exchange(deferred_, {})) {
    Decide(call);
  }
}

void NotifiedCalls::Decide(Call call) {
  using enum FileChangeObserver::Verdict::Action;
  const HostPid thread = call.notification.thread;
  const Notifications listener(call.listener);
  const auto verdict = hooks_.before(call.notification);
  switch (verdict.action) {
    case kDefer:
      deferred_[thread] = call;
      break;
    case kSkip:
      (void)listener.Answer(call.notification.id, verdict.result);
      break;
    case kFollow:
      call.cpu_time = TimeOnCpu(thread).value_or(0);
      followed_[thread] = call;
      [[fallthrough]];
    case kRun:
      (void)listener.Continue(call.notification.id);
      break;
  }
}

// /proc does not show where a running thread is.
bool NotifiedCalls::HasReturned(const Call& call) {
  constexpr std::uint64_t kLongerThanACall = 100'000'000;
  const auto now = ReadThreadCall(call.notification.thread);
  if (now && now->running) {
    return TimeOnCpu(call.notification.thread).value_or(0) >
           call.cpu_time + kLongerThanACall;
  }
  return !now || now->args != call.notification.args;
}

}  // namespace ssi
