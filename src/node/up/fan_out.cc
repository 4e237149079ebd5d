#include "node/up/fan_out.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

// More concurrent ssh processes bring no speedup.
constexpr std::size_t kMaxParallelSsh = 64;
// Retries for servers that limit concurrent logins (MaxStartups in
// sshd_config).
constexpr int kTries = 4;
constexpr auto kPause = 1s;
constexpr std::size_t kMaxShown = 4;

}  // namespace

FanOut::FanOut(Loop& loop, const std::vector<Host>& hosts, HostTask task,
               Passwords* passwords, Hooks hooks)
    : loop_(loop),
      task_(std::move(task)),
      passwords_(passwords),
      is_ssh_recent_(!hosts.empty() && IsSshRecent()),
      hooks_(std::move(hooks)),
      later_(loop) {
  for (const auto& host : hosts) {
    waiting_.push_back(&targets_.emplace_back(loop, host));
  }
  // Do not override the user's own askpass program.
  if (passwords_ != nullptr && is_ssh_recent_ &&
      std::getenv("SSH_ASKPASS_REQUIRE") == nullptr) {
    if (auto started = AskPass::Start(loop, *passwords_, hooks_.on_ask)) {
      ask_pass_ = *std::move(started);
    }
  }
  later_.Call([this] { Begin(); });
}

void FanOut::Begin() {
  while (!waiting_.empty() && active_ < kMaxParallelSsh) {
    ++active_;
    Go(*std::exchange(waiting_.front(), nullptr));
    waiting_.pop_front();
  }
  if (active_ > 0) {
    return;
  }
  if (!asking_.empty()) {
    BeginAsking();
    return;
  }
  hooks_.on_end();
}

void FanOut::BeginAsking() {
  if (!std::exchange(is_asking_, true)) {
    // Prompt in the order in which the user listed the hosts.
    std::vector<std::string> hosts;
    std::deque<Stop*> ordered;
    for (auto& stop : targets_) {
      if (std::ranges::contains(asking_, &stop)) {
        hosts.push_back(FormatHost(stop.host));
        ordered.push_back(&stop);
      }
    }
    asking_ = std::move(ordered);
    passwords_->Expect(std::move(hosts));
  }
  Stop& stop = *asking_.front();
  asking_.pop_front();
  ++active_;
  stop.asks = true;
  hooks_.on_ask();
  Go(stop);
}

void FanOut::Go(Stop& stop) {
  ++stop.tries;
  SshOptions use{.asks = stop.asks, .is_recent = is_ssh_recent_};
  if (ask_pass_) {
    // Needed in batch mode too, which the ssh for a jump host does not inherit.
    use.variables = ask_pass_->VariablesFor(FormatHost(stop.host));
  }
  stop.visit = std::make_unique<HostSession>(
      loop_, stop.host, task_, use, [this, &stop](Outcome outcome) {
        // Defer, because the HostSession is still on the call stack.
        later_.Call([this, &stop, outcome = std::move(outcome)] {
          OnDone(stop, outcome);
        });
      });
}

void FanOut::OnDone(Stop& stop, const Outcome& outcome) {
  stop.visit.reset();
  const auto remedy =
      outcome.line ? SshFailure::Remedy::kNone : outcome.trouble.remedy;
  if (remedy == SshFailure::Remedy::kAgain && stop.tries < kTries) {
    stop.pause.Start(kPause, [this, &stop] { Go(stop); });
    return;
  }
  --active_;
  if (remedy == SshFailure::Remedy::kAsk && passwords_ != nullptr &&
      !stop.asks) {
    asking_.push_back(&stop);
  } else {
    ++done_;
    hooks_.on_done(stop.host, outcome);
  }
  Begin();
}

std::string FanOut::Progress() const {
  std::string steps;
  std::size_t shown = 0;
  for (const auto& stop : targets_) {
    if (!stop.visit) {
      continue;
    }
    if (ask_pass_ ? ask_pass_->is_asking()
                  : stop.asks && !stop.visit->is_logged_in()) {
      return "";
    }
    if (++shown <= kMaxShown) {
      steps += fmt::format("{}{}: {}", steps.empty() ? "; " : ", ",
                           FormatHost(stop.host), stop.visit->Step());
    }
  }
  return fmt::format("{} of {} done{}{}", done_, targets_.size(), steps,
                     shown > kMaxShown ? ", ..." : "");
}

}  // namespace ssi::up
