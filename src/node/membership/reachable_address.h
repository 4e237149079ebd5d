// Helpers that turn a node's listening address, which may be a wildcard, into
// an address that other nodes can connect to. Used by the daemon and `ssictl
// up`.
#ifndef SSI_NODE_MEMBERSHIP_REACHABLE_ADDRESS_H_
#define SSI_NODE_MEMBERSHIP_REACHABLE_ADDRESS_H_

#include <string>

namespace ssi {

// Strips the port: "192.0.2.1:7000" gives "192.0.2.1", and "[2001:db8::1]:7000"
// gives "[2001:db8::1]".
std::string HostOf(const std::string& address);

// Replaces a wildcard host in `address` with `host`, the observed source of the
// node's traffic.
std::string Reachable(const std::string& address, const std::string& host);

// Returns the local source address of the route to `address`, at which that
// host can reach this machine. Empty if there is no route.
std::string HostToward(const std::string& address);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_REACHABLE_ADDRESS_H_
