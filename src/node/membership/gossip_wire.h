// What the daemons tell each other of who is there (src/balancer), as bytes.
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

// Of names that a person can type and a table can show.
bool IsNodeName(std::string_view name);

balancer::Load ToLoad(const wire::NodeLoad& load, const wire::NodeInfo& info);
wire::NodeLoad FromLoad(const balancer::Load& load);

// What is known of a node besides its state; null: nothing.
using InfoOf = std::function<const wire::NodeInfo*(balancer::NodeId)>;

// At most `limit` bytes: what does not fit is left out, first the details of
// new nodes, then the oldest loads, then the last events.
std::vector<std::byte> EncodeGossip(const balancer::Datagram& datagram,
                                    const InfoOf& info_of, std::size_t limit);

struct HeardGossip {
  balancer::Datagram datagram;
  std::vector<wire::NodeInfo> infos;  // of the nodes that it introduces
};
// Nothing where a field is missing or has no sense.
std::optional<HeardGossip> DecodeGossip(std::span<const std::byte> bytes);

// Several, each of which fits a frame.
std::vector<std::vector<std::byte>> EncodeState(
    const balancer::FullState& state, const InfoOf& info_of);

struct HeardState {
  balancer::FullState state;
  std::vector<wire::NodeInfo> infos;
};
std::optional<HeardState> DecodeState(std::span<const std::byte> bytes);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_GOSSIP_WIRE_H_
