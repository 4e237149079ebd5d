// Authentication for the web UI: single-use link tokens that are exchanged for
// session tokens. Used by web::Server.
#ifndef SSI_NODE_WEB_ACCESS_H_
#define SSI_NODE_WEB_ACCESS_H_

#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::web {

// A link token works only once, so a link found later in a history is useless.
//
// Owner:   Server.
// Threads: event loop thread only.
class Access {
 public:
  static constexpr Nanos kLinkLifetime = std::chrono::hours(1);
  // Counted from the session's last request.
  static constexpr Nanos kSessionLifetime = std::chrono::hours(24);
  // Limit on links, and on sessions. The oldest is evicted.
  static constexpr std::size_t kMaxEntries = 64;

  explicit Access(const Clock& clock) : clock_(clock) {}

  Result<std::string> MakeLink();
  // Exchanges a link token for a new session token. Fails with kDenied and a
  // user-facing message if the link is used or expired.
  Result<std::string> Enter(std::string_view link);
  bool IsOpen(std::string_view session);

 private:
  struct Entry {
    std::string secret;
    Nanos ends;
  };
  using Entries = std::deque<Entry>;

  Result<std::string> Make(Entries& entries, Nanos lives);
  Entries::iterator Find(Entries& entries, std::string_view secret);

  const Clock& clock_;
  Entries links_;
  Entries sessions_;
};

// Compares in constant time for strings of equal length.
bool IsSameSecret(std::string_view one, std::string_view other);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_ACCESS_H_
