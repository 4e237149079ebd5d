#include "job/adoption/idle_exit.h"

#include <signal.h>

#include <algorithm>
#include <utility>

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kIdleCheckInterval = 250ms;
constexpr Nanos kLingerAfterRequest = 1s;
// The balancer may migrate the process again after two seconds.
constexpr Nanos kLingerAfterReturn = 3s;
// Backoff between attempts to bring the processes home.
constexpr Nanos kMinBackoff = 10ms;
constexpr Nanos kMaxBackoff = 1s;

}  // namespace

IdleExit::IdleExit(Loop& loop, const Clock& clock, Hooks hooks)
    : clock_(clock),
      hooks_(std::move(hooks)),
      pause_(kMinBackoff),
      timer_(loop) {}

Result<std::unique_ptr<IdleExit>> IdleExit::Begin(Loop& loop,
                                                  const Clock& clock,
                                                  Hooks hooks) {
  std::unique_ptr<IdleExit> idle_exit(
      new IdleExit(loop, clock, std::move(hooks)));
  auto on_signal = [at = idle_exit.get()](const signalfd_siginfo& info) {
    at->OnSignal(static_cast<int>(info.ssi_signo));
  };
  SSI_ASSIGN(idle_exit->signals_,
             SignalSource::Make(loop, {SIGTERM, SIGINT, SIGHUP}, on_signal));
  idle_exit->OnAsked();
  idle_exit->timer_.Start(kIdleCheckInterval,
                          [at = idle_exit.get()] { at->Look(); });
  return idle_exit;
}

void IdleExit::OnAsked() {
  wanted_ = std::max(wanted_, clock_.Monotonic() + kLingerAfterRequest);
}

void IdleExit::OnSignal(int signal) {
  if (signal == SIGHUP) {
    hooks_.hung_up();
  } else if (state_ == State::kServing) {
    state_ = State::kDraining;
    Look();
  }
}

void IdleExit::Look() {
  const Nanos now = clock_.Monotonic();
  const bool lets_go = state_ == State::kDraining;
  if (!hooks_.all_home()) {
    wanted_ = now + kLingerAfterReturn;
  } else if (const Use use = hooks_.use();
             lets_go || use == Use::kNone ||
             (use == Use::kOnDemand && now >= wanted_)) {
    state_ = State::kExiting;
    timer_.Stop();
    hooks_.end();
    return;
  }
  if (lets_go) {
    hooks_.bring_home();
    pause_ = std::min(2 * pause_, kMaxBackoff);
  }
  timer_.Start(lets_go ? pause_ : kIdleCheckInterval, [this] { Look(); });
}

}  // namespace ssi
