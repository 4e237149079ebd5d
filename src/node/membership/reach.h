// Where other nodes are reached.
#ifndef SSI_NODE_MEMBERSHIP_REACH_H_
#define SSI_NODE_MEMBERSHIP_REACH_H_

#include <string>

namespace ssi {

// "192.0.2.1" of "192.0.2.1:7000", "[2001:db8::1]" of "[2001:db8::1]:7000".
std::string HostOf(const std::string& address);

// What a node says of where it listens, as others can use it: one that listens
// on all addresses is reached at `host`, where it came from.
std::string Reachable(const std::string& address, const std::string& host);

// Where the way to `address` begins: this machine, as whoever is there can
// reach it. Empty: there is no way.
std::string HostToward(const std::string& address);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_REACH_H_
