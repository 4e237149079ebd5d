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
#include "node/membership/gossip_wire.h"
#include "node/repeats.h"
#include "proto/datagram.h"
#include "proto/datagram_socket.h"
#include "proto/key.h"

namespace ssi {

// Carries the datagrams of the membership: by UDP, sealed, and where no answer
// comes that way, on a connection too.
//
// Questions, answers, news and loads are datagrams of at most 1200 bytes
// (gossip_wire.h). Their key is derived for each start of a daemon, and a
// window of counters drops what comes twice (proto/datagram.h). The answer to a
// question that came on a connection goes on one, too.
//
// Owner:   Peers.
// Threads: the loop's.
class GossipRoutes {
 public:
  struct Hooks {
    // `address`: where it came from; empty where it came on a connection.
    std::function<void(HeardGossip, const std::string& address)> on_gossip;
    std::function<void(balancer::NodeId, std::span<const std::byte>)> by_link;
  };
  using Counts = std::array<std::uint64_t, proto::kDatagramFaults>;

  GossipRoutes(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
               Hooks hooks);

  // Without it all goes on connections.
  Status Listen(const std::string& address);
  // Before anything is sent, and again for each incarnation.
  void SpeakAs(balancer::NodeId self, std::uint64_t incarnation);
  // Where a node says that it is.
  void SetAddress(balancer::NodeId node, const std::string& name,
                  const std::string& address);
  void Send(balancer::NodeId to, const balancer::Datagram& datagram,
            const InfoOf& info_of);
  void OnLinkMessage(balancer::NodeId from, std::span<const std::byte> message);

  // Datagrams that were dropped, by DatagramFault.
  [[nodiscard]] const Counts& dropped() const { return dropped_; }

 private:
  struct Route {
    std::string name;
    std::string told;  // the address that it has said
    proto::SocketAddress address;
    Nanos asked{};  // the first question that UDP brought no answer to; 0: none
    unsigned link_answers = 0;  // since then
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
  balancer::NodeId answering_{};  // who is heard on a connection just now
  Counts dropped_{};
  Repeats repeats_;
};

const char* NameOf(proto::DatagramFault fault);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_GOSSIP_ROUTES_H_
