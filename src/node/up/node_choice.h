// Chooses a new node's name, addresses and ssid options from the `hello` line
// of the node script. Used by cluster_up.cc and slurm_up.cc.
#ifndef SSI_NODE_UP_NODE_CHOICE_H_
#define SSI_NODE_UP_NODE_CHOICE_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "node/up/daemon_options.h"
#include "node/up/node_script.h"
#include "node/up/saved_cluster.h"

namespace ssi::up {

// The addresses at which the two machines reach each other, from
// $SSH_CONNECTION on the host. IPv6 addresses are in brackets.
struct LoginEndpoints {
  std::string from{};
  std::string to{};
};
LoginEndpoints EndpointsOf(const NodeLine& hello);

// Returns a name that is not in `taken`: the hostname, else the name given by
// the user, else the hostname with a numeric suffix.
std::string ChooseNodeName(const NodeLine& hello, const Host& host,
                           const std::set<std::string>& taken);

// The node on which `ssictl up` runs.
struct Home {
  std::string name{};
  std::uint64_t incarnation = 0;
  std::string address{};  // where its ssid listens
};
// Returns the options for `ssictl node start` and for ssid on the host.
std::vector<std::string> OptionsFor(const SavedCluster::Node& node,
                                    OptionSource source, const NodeLine& hello,
                                    const Home& home);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_NODE_CHOICE_H_
