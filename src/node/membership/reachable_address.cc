#include "node/membership/reachable_address.h"

#include <sys/socket.h>

#include <string_view>

#include "base/unique_fd.h"
#include "proto/address.h"

namespace ssi {

std::string HostOf(const std::string& address) {
  std::string host = address.substr(0, address.rfind(':'));
  // Unwrap an IPv4-mapped IPv6 address.
  constexpr std::string_view kMapped = "[::ffff:";
  return host.starts_with(kMapped) && host.find('.') != std::string::npos
             ? host.substr(kMapped.size(), host.size() - kMapped.size() - 1)
             : host;
}

std::string Reachable(const std::string& address, const std::string& host) {
  auto colon = address.rfind(':');
  std::string its_host = address.substr(0, colon);
  bool everywhere = its_host == "0.0.0.0" || its_host == "[::]";
  return everywhere && !host.empty() && colon != std::string::npos
             ? host + address.substr(colon)
             : address;
}

// connect(2) on a UDP socket looks up the route without sending anything.
std::string HostToward(const std::string& address) {
  const auto there =
      proto::ResolveAddress(address, proto::AddressUse::kConnect);
  if (!there) {
    return "";
  }
  const proto::SocketAddress& first = there->front();
  const UniqueFd socket(
      ::socket(first.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (::connect(socket.get(), first.get(), first.size) != 0) {
    return "";
  }
  const auto here = proto::LocalAddress(socket.get());
  return here ? HostOf(*here) : "";
}

}  // namespace ssi
