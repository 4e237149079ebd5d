#include "proto/stall_detector.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace ssi::proto {

namespace {

using namespace std::chrono_literals;

// A longer gap between samples is late: callers sample every second.
constexpr Nanos kLate = 3s;
// TCP retransmits an ordinary lost packet within this time, despite its
// exponential backoff.
constexpr Nanos kHeardLimit = 3s;

}  // namespace

// tcp(7): SIOCOUTQ counts all unacknowledged bytes, including unsent ones.
// SIOCOUTQNSD counts only the unsent ones.
std::optional<Sent> QuerySendQueue(int socket, std::uint64_t given) {
  int queued = 0;
  int unsent = 0;
  if (::ioctl(socket, SIOCOUTQNSD, &unsent) != 0 ||
      ::ioctl(socket, SIOCOUTQ, &queued) != 0) {
    return std::nullopt;
  }
  return Sent{given - std::min(given, static_cast<std::uint64_t>(queued)),
              queued > unsent};
}

bool StallDetector::HasFailed(const Sent& sent, Nanos now, Nanos heard,
                              Nanos limit) {
  const Nanos before = std::exchange(sampled_at_, now);
  const bool arrives = !sent.under_way || sent.acknowledged != acknowledged_;
  acknowledged_ = sent.acknowledged;
  if (arrives || now - before > kLate) {
    since_ = now;
    heard_for_ = Nanos(0);
    return false;
  }
  heard_for_ += heard > before ? now - before : Nanos(0);
  // After an outage, TCP's backoff can last as long as the outage did.
  const Nanos deaf_for = now - since_ - heard_for_;
  return now - since_ >= limit ||
         heard_for_ >= std::max(kHeardLimit, 2 * deaf_for);
}

}  // namespace ssi::proto
