#include "deputy/reconnector.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "migration/limits.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Backoff between reconnection attempts. The first attempt is immediate.
constexpr Nanos kFirstPause = 50ms;
constexpr Nanos kLongestPause = 2s;
// The grace period is polled because it uses CLOCK_BOOTTIME, which advances
// during suspend, while timers do not.
constexpr Nanos kGracePollInterval = 500ms;
// If the node's port refuses connections for this long, its ssid and guests are
// gone. A single refusal is not enough, since the port may be forwarded.
constexpr Nanos kRefusedLimit = 1s;

}  // namespace

Reconnector::Reconnector(Loop& loop, const Clock& clock, Nanos grace,
                         Hooks hooks)
    : loop_(loop),
      clock_(clock),
      grace_(migration::BoundedGrace(grace)),
      hooks_(std::move(hooks)),
      retry_timer_(loop),
      grace_timer_(loop) {}

proto::ResumableChannel::Callbacks Reconnector::Callbacks() {
  proto::ResumableChannel::Callbacks callbacks;
  callbacks.on_open = [this] {
    state_ = State::kOpen;
    hooks_.opened();
  };
  callbacks.on_refused = [this](const Error& error) {
    // The peer is not authenticated, so its refusal is not final.
    OnRefused(Error{ErrorCode::kGone, error.message, 0});
  };
  callbacks.on_lost = [this](const Error& error) {
    OnLost(error);
  };
  callbacks.on_back = [this] {
    OnBack();
  };
  callbacks.on_ended = [this](const Error& error) {
    End(error);
  };
  return callbacks;
}

void Reconnector::Begin(const wire::SessionOpened& where) {
  where_ = where;
  state_ = State::kConnecting;
  Connect();
}

void Reconnector::Connect() {
  dial_ = std::make_unique<proto::Dial>(
      loop_, where_, proto::Purpose::kCalls, [this](auto dialed) {
        if (dialed) {
          hooks_.take(std::move(dialed->socket), dialed->context);
        } else {
          OnRefused(dialed.error());
        }
      });
}

void Reconnector::OnRefused(const Error& error) {
  if (state_ == State::kLost) {
    TryAgain(error);
  } else if (state_ == State::kConnecting) {
    End(error);
  }
}

void Reconnector::OnLost(const Error& error) {
  // A new connection can fail before it has been resumed.
  const bool known = std::exchange(state_, State::kLost) == State::kLost;
  lost_at_ = clock_.Boot();
  lost_why_ = error.message;
  if (!known) {
    down_at_ = lost_at_;
    pause_ = Nanos(0);
  }
  refused_at_.reset();
  TryAgain(Error{ErrorCode::kGone, error.message, 0});
  WatchGrace();
  if (!known) {
    auto lost = hooks_.lost;
    lost(error);
  }
}

void Reconnector::TryAgain(const Error& error) {
  // Either the daemon does not know the session, so the peer has exited, or it
  // is a different release, so it has been restarted.
  if (error.code == ErrorCode::kDenied ||
      error.code == ErrorCode::kUnsupported) {
    End(Error{ErrorCode::kGone,
              fmt::format("it has killed the process ({}; {})", lost_why_,
                          error.message),
              0});
    return;
  }
  if (error.sys_errno != ECONNREFUSED) {
    refused_at_.reset();
  } else if (!refused_at_) {
    refused_at_ = clock_.Boot();
  } else if (clock_.Boot() - *refused_at_ >= kRefusedLimit) {
    End(Error{ErrorCode::kGone,
              fmt::format("its ssid is gone ({})", error.message), 0});
    return;
  }
  retry_timer_.Start(pause_, [this] { Connect(); });
  pause_ = std::clamp(2 * pause_, kFirstPause, kLongestPause);
}

void Reconnector::WatchGrace() {
  // On a new connection, data may arrive before the peer reports what it
  // missed.
  if (hooks_.connected() || suspended_) {
    lost_at_ = clock_.Boot();
  }
  Nanos left = lost_at_ + grace_ - clock_.Boot();
  if (left <= Nanos(0)) {
    End(Error{ErrorCode::kGone,
              fmt::format("unreachable for {:.0f} s ({})", InSeconds(grace_),
                          lost_why_),
              0});
    return;
  }
  grace_timer_.Start(std::min(left, kGracePollInterval),
                     [this] { WatchGrace(); });
}

void Reconnector::SetSuspended(bool suspended) {
  if (std::exchange(suspended_, suspended) && !suspended) {
    lost_at_ = clock_.Boot();
    pause_ = Nanos(0);
    if (retry_timer_.running()) {
      retry_timer_.Start(pause_, [this] { Connect(); });
    }
  }
}

void Reconnector::OnBack() {
  state_ = State::kOpen;
  Nanos after = clock_.Boot() - down_at_;
  retry_timer_.Stop();
  grace_timer_.Stop();
  auto back = hooks_.back;
  back(after);
}

void Reconnector::Stop() {
  state_ = State::kOver;
  retry_timer_.Stop();
  grace_timer_.Stop();
  dial_.reset();
}

void Reconnector::End(const Error& error) {
  if (state_ == State::kOver) {
    return;
  }
  state_ = State::kOver;
  retry_timer_.Stop();
  grace_timer_.Stop();
  auto over = hooks_.over;
  over(Error(error));
}

}  // namespace ssi
