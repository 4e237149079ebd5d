// Protobuf encoding and validation of the membership protocol's datagrams and
// full states (balancer/membership.h). Used by GossipRoutes and Peers.
#ifndef SSI_NODE_MEMBERSHIP_GOSSIP_WIRE_H_
#define SSI_NODE_MEMBERSHIP_GOSSIP_WIRE_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "balancer/membership.h"
#include "proto/control.pb.h"

namespace ssi {

inline constexpr std::size_t kMaxNodeName = 64;

// Returns whether `name` is short, printable ASCII without spaces.
bool IsNodeName(std::string_view name);

balancer::Load ToLoad(const wire::NodeLoad& load, const wire::NodeInfo& info);
wire::NodeLoad FromLoad(const balancer::Load& load);

// Returns a node's static information, or nullptr if the node is unknown.
using InfoOf = std::function<const wire::NodeInfo*(balancer::NodeId)>;

// Encodes at most `limit` bytes. To fit, drops the details of new nodes first,
// then the oldest loads, then the last events.
std::vector<std::byte> EncodeGossip(const balancer::Datagram& datagram,
                                    const InfoOf& info_of, std::size_t limit);

struct DecodedGossip {
  balancer::Datagram datagram;
  std::vector<wire::NodeInfo> infos;  // of the nodes that it introduces
};
// Returns nullopt if a field is missing or invalid.
std::optional<DecodedGossip> DecodeGossip(std::span<const std::byte> bytes);

// Splits the state into messages that each fit into a frame.
std::vector<std::vector<std::byte>> EncodeState(
    const balancer::FullState& state, const InfoOf& info_of);

struct DecodedState {
  balancer::FullState state;
  std::vector<wire::NodeInfo> infos;
};
std::optional<DecodedState> DecodeState(std::span<const std::byte> bytes);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_GOSSIP_WIRE_H_
