// Establishes the TCP connection of a proto::ResumableChannel from home to
// another node, and reconnects after a failure until the grace period expires.
// Used by RemoteJobLink and by job/relay/job_host_link.h.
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
#include "proto/resumable_channel.h"

namespace ssi {

// Retries immediately, then with a backoff of 50 ms to 2 s. An idle side sends
// an empty frame after a second, and a connection that is silent for a quarter
// of the grace period counts as broken (migration/limits.h). So does one on
// which TCP reports that data is not being delivered (proto/stall_detector.h),
// after 3 s if the peer's data still arrives. The greeting is larger than any
// packet, in both directions (proto/dial.h).
//
// Times use CLOCK_BOOTTIME, so that a suspend counts. Data that a guest
// supervisor reads after having been stopped is dated before the stop. Home
// gives up early if the node answers but does not know the session, or if its
// port has refused connections for a second.
//
// An orderly close of a remote job is signalled in TLS and is not a failure. A
// dead home supervisor cannot reconnect: its ssid notices and informs the other
// nodes, which kill their parts of the job.
//
// Owner:   the owner of the channel, which is constructed with Callbacks().
// Threads: event loop thread only.
class Reconnector {
 public:
  struct Hooks {
    // Hands a connected socket to the channel.
    std::function<void(UniqueFd, const proto::TlsContext&)> take;
    // Whether the channel has a connection.
    std::function<bool()> connected;
    std::function<void()> opened;
    std::function<void(const Error&)> lost;
    std::function<void(Nanos after)> back;
    // Called once, when the peer is dead or will be before it can be reached.
    // Must close the channel; may destroy this object.
    std::function<void(const Error&)> over;
  };
  enum class State : std::uint8_t {
    kNowhere,     // the address is not known yet
    kConnecting,  // for the first time
    kOpen,
    kLost,  // reconnecting
    kOver,
  };

  Reconnector(Loop& loop, const Clock& clock, Nanos grace, Hooks hooks);
  ~Reconnector() = default;
  Reconnector(const Reconnector&) = delete;
  Reconnector& operator=(const Reconnector&) = delete;
  Reconnector(Reconnector&&) = delete;
  Reconnector& operator=(Reconnector&&) = delete;

  void Begin(const wire::SessionOpened& where);
  // Returns the channel's callbacks, except `on_frame`, which the owner sets.
  proto::ResumableChannel::Callbacks Callbacks();
  // The grace period does not run while the batch system has suspended the
  // node, and begins again afterwards.
  void SetSuspended(bool suspended);
  [[nodiscard]] bool suspended() const { return suspended_; }
  // Stops reconnecting. No hook is called afterwards.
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
  bool suspended_ = false;
  wire::SessionOpened where_;
  std::unique_ptr<proto::Dial> dial_;

  // ---- while the connection is lost ----
  Nanos lost_at_{};  // BOOTTIME; nothing sent earlier can arrive after this
  Nanos down_at_{};  // start of the outage, for messages
  std::string lost_why_;
  Nanos pause_{};                    // before the next attempt
  std::optional<Nanos> refused_at_;  // first of consecutive ECONNREFUSED
  Timer retry_timer_;
  Timer grace_timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_RECONNECTOR_H_
