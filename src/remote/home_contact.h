// Decides whether a remote node may still run a job's processes, from the time
// of home's last data and the batch system's suspensions. Pure logic; used by
// RemoteJob and JobHost.
#ifndef SSI_REMOTE_HOME_CONTACT_H_
#define SSI_REMOTE_HOME_CONTACT_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace ssi {

// Silence does not count during a suspension. But home may not have heard of
// it, and may have restarted the job elsewhere. So the processes stay paused
// until home has echoed a frame that was sent after the suspension. Other data
// proves nothing, since it may have waited in the socket.
//
// Times are on CLOCK_BOOTTIME.
class HomeContact {
 public:
  explicit HomeContact(Nanos now) : heard_(now) {}

  void OnData(Nanos at) {
    if (state_ == State::kInContact) {
      heard_ = std::max(heard_, at);
    }
  }
  // Returns the id of the echo to request, if any.
  std::optional<std::uint64_t> OnSuspension(bool suspended, Nanos now) {
    if (suspended) {
      state_ = State::kSuspended;
    } else if (state_ == State::kSuspended) {
      state_ = State::kAwaitingEcho;
      heard_ = now;
      return ++echo_;
    }
    return std::nullopt;
  }
  void OnEcho(std::uint64_t id) {
    if (state_ == State::kAwaitingEcho && id == echo_) {
      state_ = State::kInContact;
    }
  }

  [[nodiscard]] bool MayRun() const { return state_ == State::kInContact; }
  // The start of the silence that counts. During a suspension it lies in the
  // future.
  [[nodiscard]] Nanos SilentSince() const {
    return state_ == State::kSuspended ? Nanos::max() : heard_;
  }

 private:
  enum class State : std::uint8_t { kInContact, kSuspended, kAwaitingEcho };

  State state_ = State::kInContact;
  Nanos heard_;
  std::uint64_t echo_ = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_HOME_CONTACT_H_
