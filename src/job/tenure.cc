#include "job/tenure.h"

#include <signal.h>

#include <algorithm>
#include <utility>

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kLookAtTenure = 250ms;
constexpr Nanos kAfterQuestion = 1s;
// The balancer may send it off again after two seconds.
constexpr Nanos kAfterReturn = 3s;
// Between the attempts to bring home what does not come.
constexpr Nanos kFirstPatience = 10ms;
constexpr Nanos kLongestPatience = 1s;

}  // namespace

Tenure::Tenure(Loop& loop, const Clock& clock, Hooks hooks)
    : clock_(clock),
      hooks_(std::move(hooks)),
      pause_(kFirstPatience),
      timer_(loop) {}

Result<std::unique_ptr<Tenure>> Tenure::Begin(Loop& loop, const Clock& clock,
                                              Hooks hooks) {
  std::unique_ptr<Tenure> tenure(new Tenure(loop, clock, std::move(hooks)));
  auto on_signal = [at = tenure.get()](const signalfd_siginfo& info) {
    at->OnSignal(static_cast<int>(info.ssi_signo));
  };
  SSI_ASSIGN(tenure->signals_,
             SignalSource::Make(loop, {SIGTERM, SIGINT, SIGHUP}, on_signal));
  tenure->OnAsked();
  tenure->timer_.Start(kLookAtTenure, [at = tenure.get()] { at->Look(); });
  return tenure;
}

void Tenure::OnAsked() {
  wanted_ = std::max(wanted_, clock_.Monotonic() + kAfterQuestion);
}

void Tenure::OnSignal(int signal) {
  if (signal == SIGHUP) {
    hooks_.hung_up();
  } else if (state_ == State::kServes) {
    state_ = State::kLetsGo;
    Look();
  }
}

void Tenure::Look() {
  const Nanos now = clock_.Monotonic();
  const bool lets_go = state_ == State::kLetsGo;
  if (!hooks_.all_home()) {
    wanted_ = now + kAfterReturn;
  } else if (const Use use = hooks_.use();
             lets_go || use == Use::kNone ||
             (use == Use::kIfAsked && now >= wanted_)) {
    state_ = State::kParts;
    timer_.Stop();
    hooks_.end();
    return;
  }
  if (lets_go) {
    hooks_.bring_home();
    pause_ = std::min(2 * pause_, kLongestPatience);
  }
  timer_.Start(lets_go ? pause_ : kLookAtTenure, [this] { Look(); });
}

}  // namespace ssi
