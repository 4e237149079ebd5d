#include "proto/slow_link.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace ssi::proto {

Nanos SlowLink::Delay() {
  static const Nanos kDelay = [] {
    constexpr long kMaxMicros = 10'000'000;
    const char* text = std::getenv("SSI_DELAY");
    long micros = text == nullptr ? 0 : std::strtol(text, nullptr, 10);
    return std::chrono::microseconds(std::clamp(micros, 0L, kMaxMicros));
  }();
  return kDelay;
}

std::unique_ptr<SlowLink> SlowLink::Make(Loop& loop) {
  return Delay() == Nanos(0) ? nullptr
                             : std::make_unique<SlowLink>(loop, Delay());
}

void SlowLink::DeliverLater(std::function<void()> deliver, Nanos more) {
  Nanos due = clock_.Monotonic() + delay_ + more;
  if (!late_.empty()) {
    due = std::max(due, late_.back().due);
  }
  late_.push_back({due, std::move(deliver)});
  if (!timer_.running()) {
    Wait();
  }
}

void SlowLink::DeliverAll() {
  DeliverDue(Nanos::max());
}

void SlowLink::Wait() {
  timer_.Start(std::max(Nanos(0), late_.front().due - clock_.Monotonic()),
               [this] { DeliverDue(clock_.Monotonic()); });
}

// Any callback may destroy this object.
void SlowLink::DeliverDue(Nanos now) {
  auto alive = alive_;
  while (*alive && !late_.empty() && late_.front().due <= now) {
    auto deliver = std::move(late_.front().deliver);
    late_.pop_front();
    deliver();
  }
  if (*alive && !late_.empty() && !timer_.running()) {
    Wait();
  }
}

}  // namespace ssi::proto
