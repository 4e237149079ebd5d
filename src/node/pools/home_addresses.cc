#include "node/pools/home_addresses.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

#include <cstring>
#include <vector>

#include "base/this_machine.h"
#include "node/membership/reachable_address.h"
#include "node/membership/self.h"
#include "proto/address.h"

namespace ssi {

namespace {

std::vector<std::string> InterfaceHosts(bool with_ipv6) {
  std::vector<std::string> hosts;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) {
    return hosts;
  }
  for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
    const int family = at->ifa_addr == nullptr ? 0 : at->ifa_addr->sa_family;
    if ((at->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP &&
        (family == AF_INET || (family == AF_INET6 && with_ipv6))) {
      proto::SocketAddress address;
      address.size =
          family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
      std::memcpy(&address.storage, at->ifa_addr, address.size);
      hosts.push_back(HostOf(proto::FormatAddress(address)));
    }
  }
  ::freeifaddrs(list);
  std::erase_if(hosts,
                [](const auto& host) { return host.starts_with("[fe80"); });
  return hosts;
}

}  // namespace

std::string HomeFile(const wire::NodeInfo& self) {
  const std::string& address = self.address();
  const std::string by_name = Reachable(address, HostName());
  std::string text = self.name() + "\n";
  if (by_name != address) {
    auto hosts = InterfaceHosts(address.starts_with('['));
    if (hosts.empty()) {
      hosts.emplace_back("127.0.0.1");
    }
    for (const auto& host : hosts) {
      text += Reachable(address, host) + "\n";
    }
  }
  return text + by_name + "\n";
}

}  // namespace ssi
