#ifndef SSI_DEPUTY_RECONNECTOR_H_
#define SSI_DEPUTY_RECONNECTOR_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "proto/dial.h"
#include "proto/steady_channel.h"

namespace ssi {

// Makes the connections of a channel from home to another node: the first one,
// and another when it breaks, until the grace period is over.
//
// It tries at once, and then with 50 ms to 2 s between attempts. A side that
// has nothing to say sends an empty frame after a second; a connection on which
// nothing came for a quarter of the grace period is broken
// (migration/limits.h). So is one of which TCP says that what is sent does not
// arrive (proto/delivery.h), after 3 s if the other side is heard meanwhile.
// The greeting of each is larger than any packet, both ways (proto/dial.h).
//
// Times are BOOTTIME, so that a machine that slept knows it; what a guest
// supervisor reads after it was stopped counts as of before. Home need not wait
// where it learns more: the node answers and does not know the session, or
// nobody has listened at its port for a second.
//
// A goodbye is not a break: who closes a camp says so, in TLS. And a home
// supervisor that has died cannot make connections: its ssid sees that and
// tells the others, which end what they have of the job.
//
// Owner:   who has the channel, which is made with Callbacks().
// Threads: the loop's.
class Reconnector {
 public:
  struct Hooks {
    // A socket for the channel to take.
    std::function<void(UniqueFd, const proto::TlsContext&)> take;
    // Whether the channel has a connection.
    std::function<bool()> connected;
    std::function<void()> opened;
    std::function<void(const Error&)> lost;
    std::function<void(Nanos after)> back;
    // Once: what is there is dead, or cannot be reached before it is. The
    // channel is to be closed; may destroy this.
    std::function<void(const Error&)> over;
  };
  enum class State : std::uint8_t {
    kNowhere,     // it is not known yet where to connect to
    kConnecting,  // for the first time
    kOpen,
    kLost,  // and being made anew
    kOver,
  };

  Reconnector(Loop& loop, const Clock& clock, Nanos grace, Hooks hooks);
  ~Reconnector() = default;
  Reconnector(const Reconnector&) = delete;
  Reconnector& operator=(const Reconnector&) = delete;
  Reconnector(Reconnector&&) = delete;
  Reconnector& operator=(Reconnector&&) = delete;

  void Begin(const wire::SessionOpened& where);
  // For the channel, but for what is its owner's: frames.
  proto::SteadyChannel::Callbacks Callbacks();
  // Nobody needs it any more: no hook comes.
  void Stop();

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] const wire::SessionOpened& where() const { return where_; }

 private:
  void Connect();
  void OnRefused(const Error& error);
  void OnLost(const Error& error);
  void OnBack();
  void TryAgain(const Error& error);
  void WatchGrace();
  void End(const Error& error);

  Loop& loop_;
  const Clock& clock_;
  Nanos grace_;
  Hooks hooks_;
  State state_ = State::kNowhere;
  wire::SessionOpened where_;
  std::unique_ptr<proto::Dial> dial_;

  // ---- while the connection is lost ----
  Nanos lost_at_{};  // BOOTTIME: nothing that was sent before can arrive later
  Nanos down_at_{};  // since when it is, for people
  std::string lost_why_;
  Nanos pause_{};                    // before the next attempt
  std::optional<Nanos> refused_at_;  // since when nobody listens there
  Timer again_timer_;
  Timer grace_timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_RECONNECTOR_H_
