#include "base/routine_timer.h"

#include <map>
#include <utility>

#include "base/asio.h"

namespace ssi {

namespace {

constexpr Nanos kTimeBeforeRest = std::chrono::seconds(15);

// Asio keeps one for each loop.
struct RestService final : asio::execution_context::service {
  using key_type = RestService;  // NOLINT: Asio's name
  static inline asio::execution_context::id id;

  explicit RestService(asio::execution_context& context) : service(context) {}
  void shutdown() override {}

  std::function<bool()> may_rest;
  Nanos roused_at{};
  std::map<Timer*, std::function<void()>> delayed;
};

RestService& RestOf(Loop& loop) {
  return asio::use_service<RestService>(
      static_cast<asio::execution_context&>(loop.context()));
}

}  // namespace

// A timer may fire just before its beat, since the clocks drift.
Nanos UntilNextBeat(Nanos interval) {
  const Nanos left = interval - SystemClock().Real() % interval;
  return left < interval / 100 ? left + interval : left;
}

void AllowRest(Loop& loop, std::function<bool()> may_rest) {
  RestOf(loop).may_rest = std::move(may_rest);
  Rouse(loop);
}

void Rouse(Loop& loop) {
  RestService& rest = RestOf(loop);
  rest.roused_at = MonotonicCoarse();
  for (auto& [timer, action] : std::exchange(rest.delayed, {})) {
    if (timer->running()) {
      timer->Start({}, std::move(action));
    }
  }
}

bool IsResting(Loop& loop) {
  const RestService& rest = RestOf(loop);
  return rest.may_rest &&
         MonotonicCoarse() - rest.roused_at > kTimeBeforeRest &&
         rest.may_rest();
}

RoutineTimer::~RoutineTimer() {
  RestOf(loop_).delayed.erase(&timer_);
}

void RoutineTimer::Start(Nanos delay, std::function<void()> action,
                         Nanos beat) {
  auto& delayed = RestOf(loop_).delayed;
  delayed.erase(&timer_);
  if (delay > Nanos(0) && delay < beat && IsResting(loop_)) {
    delayed[&timer_] = action;
    delay = UntilNextBeat(beat);
  }
  timer_.Start(delay, std::move(action));
}

}  // namespace ssi
