// Transport for membership datagrams: sealed UDP, with a fallback to a TLS
// connection for nodes that do not answer over UDP. Used by Peers.
#ifndef SSI_NODE_MEMBERSHIP_GOSSIP_ROUTES_H_
#define SSI_NODE_MEMBERSHIP_GOSSIP_ROUTES_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "node/log_deduplicator.h"
#include "node/membership/gossip_wire.h"
#include "proto/datagram.h"
#include "proto/datagram_socket.h"
#include "proto/key.h"

namespace ssi {

// Pings, acks, events and loads travel in datagrams of at most 1200 bytes
// (gossip_wire.h). Their key is derived anew at each daemon start, and a
// counter window drops replays (proto/datagram.h). A ping that arrives on a
// connection is also answered on one.
//
// Owner:   Peers.
// Threads: event loop thread only.
class GossipRoutes {
 public:
  struct Hooks {
    // `address` is the UDP source; empty if the message came on a connection.
    std::function<void(DecodedGossip, const std::string& address)> on_gossip;
    std::function<void(balancer::NodeId, std::span<const std::byte>)> by_link;
  };
  using Counts = std::array<std::uint64_t, proto::kDatagramFaults>;

  GossipRoutes(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
               Hooks hooks);

  // Opens the UDP socket. Without it, all messages use connections.
  Status Listen(const std::string& address);
  // Sets the sender's identity. Call before sending and for each new
  // incarnation.
  void SetSenderIdentity(balancer::NodeId self, std::uint64_t incarnation);
  // Sets the address that a node advertises.
  void SetAddress(balancer::NodeId node, const std::string& name,
                  const std::string& address);
  void Forget(balancer::NodeId node) { routes_.erase(node); }
  void Send(balancer::NodeId to, const balancer::Datagram& datagram,
            const InfoOf& info_of);
  void OnLinkMessage(balancer::NodeId from, std::span<const std::byte> message);

  // Datagrams that were dropped, by DatagramFault.
  [[nodiscard]] const Counts& dropped() const { return dropped_; }

 private:
  struct Route {
    std::string name;
    std::string told;  // the advertised address
    proto::SocketAddress address;
    Nanos asked{};  // time of the first ping without a UDP ack; 0: none
    unsigned link_answers = 0;  // acks on a connection since then
  };

  void OnDatagram(std::span<const std::byte> datagram,
                  const proto::SocketAddress& from);
  void Drop(proto::DatagramFault fault, const std::string& from);
  void NoteAnswer(balancer::NodeId from, bool by_link);

  Loop& loop_;
  const Clock& clock_;
  const proto::Key& key_;
  Hooks hooks_;
  std::unique_ptr<proto::DatagramSocket> socket_;
  std::unique_ptr<proto::DatagramSealer> sealer_;
  proto::DatagramOpener opener_;
  std::map<balancer::NodeId, Route> routes_;
  balancer::NodeId answering_{};  // sender during OnLinkMessage()
  Counts dropped_{};
  LogDeduplicator repeats_;
};

const char* NameOf(proto::DatagramFault fault);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_GOSSIP_ROUTES_H_
