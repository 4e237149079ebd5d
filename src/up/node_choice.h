#ifndef SSI_UP_NODE_CHOICE_H_
#define SSI_UP_NODE_CHOICE_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "up/kept_cluster.h"
#include "up/node_script.h"

namespace ssi::up {

// The two ends of a login, as $SSH_CONNECTION tells them there: the addresses
// by which two machines reach each other. Those of IPv6 have brackets.
struct LoginEndpoints {
  std::string from{};
  std::string to{};
};
LoginEndpoints WayOf(const NodeLine& hello);

// A name that no other node of the cluster has: what the machine calls itself,
// else as its user calls it, else with a number.
std::string ChooseNodeName(const NodeLine& hello, const Host& host,
                           const std::set<std::string>& taken);

// The node that asks, and what it knows.
struct Home {
  std::string name{};
  std::uint64_t incarnation = 0;
  std::string address{};  // where its ssid listens
};
// For `ssictl node start` there, and its ssid.
std::vector<std::string> OptionsFor(const KeptCluster& cluster,
                                    const KeptCluster::Node& node,
                                    const NodeLine& hello, const Home& home);

}  // namespace ssi::up

#endif  // SSI_UP_NODE_CHOICE_H_
