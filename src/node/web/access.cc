#include "node/web/access.h"

#include <array>

#include <fmt/format.h>
#include <openssl/crypto.h>

#include "base/strings.h"

namespace ssi::web {

namespace {

constexpr std::size_t kSecretBytes = 24;

}  // namespace

bool IsSameSecret(std::string_view one, std::string_view other) {
  return one.size() == other.size() &&
         CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

Result<std::string> Access::Make(Entries& entries, Nanos lives) {
  std::array<std::byte, kSecretBytes> bytes{};
  SSI_TRY(RandomBytes(bytes));
  std::string secret = ToHex(bytes);
  if (entries.size() >= kMaxEntries) {
    entries.pop_front();
  }
  entries.push_back({secret, clock_.Boot() + lives});
  return secret;
}

// Compares all entries, so that the timing reveals nothing.
Access::Entries::iterator Access::Find(Entries& entries,
                                       std::string_view secret) {
  Nanos now = clock_.Boot();
  std::erase_if(entries,
                [now](const Entry& entry) { return entry.ends < now; });
  auto found = entries.end();
  for (auto at = entries.begin(); at != entries.end(); ++at) {
    if (IsSameSecret(at->secret, secret)) {
      found = at;
    }
  }
  return found;
}

Result<std::string> Access::MakeLink() {
  return Make(links_, kLinkLifetime);
}

Result<std::string> Access::Enter(std::string_view link) {
  auto found = Find(links_, link);
  if (found == links_.end()) {
    return Fail(ErrorCode::kDenied,
                "This link has been used, or is older than an hour. "
                "`ssictl web` prints a new one.");
  }
  links_.erase(found);
  return Make(sessions_, kSessionLifetime);
}

bool Access::IsOpen(std::string_view session) {
  auto found = Find(sessions_, session);
  if (found == sessions_.end()) {
    return false;
  }
  // Move the session to the back, so that eviction is LRU.
  Entry entry{std::move(found->secret), clock_.Boot() + kSessionLifetime};
  sessions_.erase(found);
  sessions_.push_back(std::move(entry));
  return true;
}

}  // namespace ssi::web
