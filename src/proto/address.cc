#include "proto/address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>

#include <cerrno>
#include <cstring>
#include <optional>

#include "base/files.h"
#include "base/name_service.h"

namespace ssi::proto {

namespace {

using NameFunction = int (*)(int, sockaddr*, socklen_t*);

// Parses "192.0.2.1", "2001:db8::1" or "fe80::1%eth0". Returns nullopt for a
// host name.
std::optional<SocketAddress> ParseNumeric(const std::string& host,
                                          std::uint16_t port) {
  SocketAddress address;
  sockaddr_in v4{};
  if (::inet_pton(AF_INET, host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    address.size = sizeof v4;
    std::memcpy(&address.storage, &v4, sizeof v4);
    return address;
  }
  const auto percent = host.find('%');
  sockaddr_in6 v6{};
  if (::inet_pton(AF_INET6, host.substr(0, percent).c_str(), &v6.sin6_addr) !=
      1) {
    return std::nullopt;
  }
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(port);
  if (percent != std::string::npos) {
    v6.sin6_scope_id = ::if_nametoindex(host.substr(percent + 1).c_str());
  }
  address.size = sizeof v6;
  std::memcpy(&address.storage, &v6, sizeof v6);
  return address;
}

Result<std::string> NameOf(int socket, NameFunction function,
                           const char* what) {
  SocketAddress address;
  address.size = sizeof address.storage;
  if (function(socket, reinterpret_cast<sockaddr*>(&address.storage),
               &address.size) != 0) {
    return FailErrno(errno, "{}", what);
  }
  return FormatAddress(address);
}

}  // namespace

Result<HostPort> ParseHostPort(const std::string& text) {
  auto colon = text.rfind(':');
  if (colon == std::string::npos) {
    return Fail(ErrorCode::kInvalid, "\"{}\" is not HOST:PORT", text);
  }
  auto port =
      ParseNumber<std::uint16_t>(std::string_view(text).substr(colon + 1));
  std::string host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find_first_of(":[]") != std::string::npos) {
    return Fail(ErrorCode::kInvalid,
                "\"{}\": write an IPv6 address as [ADDRESS]:PORT", text);
  }
  if (!port) {
    return Fail(ErrorCode::kInvalid, "\"{}\": no port number after the colon",
                text);
  }
  return HostPort{host == "*" ? "" : host, *port};
}

Result<std::vector<SocketAddress>> ResolveAddress(const std::string& text,
                                                  AddressUse use) {
  SSI_ASSIGN(HostPort where, ParseHostPort(text));
  if (use == AddressUse::kConnect && (where.host.empty() || where.port == 0)) {
    return Fail(ErrorCode::kInvalid,
                "\"{}\" lacks a host or port to connect to", text);
  }
  std::vector<std::string> hosts = {where.host};
  if (where.host.empty()) {
    hosts = {"0.0.0.0", "::"};
  } else if (!ParseNumeric(where.host, where.port)) {
    SSI_ASSIGN(hosts, AddressesOfHost(where.host));
  }
  std::vector<SocketAddress> addresses;
  for (const auto& host : hosts) {
    if (auto address = ParseNumeric(host, where.port)) {
      addresses.push_back(*address);
    }
  }
  return addresses;
}

std::string FormatAddress(const SocketAddress& address) {
  char text[INET6_ADDRSTRLEN] = "?";
  if (address.storage.ss_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address.storage, sizeof v4);
    ::inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    return fmt::format("{}:{}", text, ntohs(v4.sin_port));
  }
  if (address.storage.ss_family == AF_INET6) {
    sockaddr_in6 v6{};
    std::memcpy(&v6, &address.storage, sizeof v6);
    ::inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof text);
    return fmt::format("[{}]:{}", text, ntohs(v6.sin6_port));
  }
  return "local";
}

Result<std::string> LocalAddress(int socket) {
  return NameOf(socket, ::getsockname, "getsockname");
}

Result<std::string> PeerAddress(int socket) {
  return NameOf(socket, ::getpeername, "getpeername");
}

}  // namespace ssi::proto
