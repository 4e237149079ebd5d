#include "node/membership/gossip_routes.h"

#include <spdlog/spdlog.h>

#include "node/membership/reachable_address.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using balancer::Datagram;
using balancer::NodeId;

// After this time without an ack, datagrams also go over a connection. It is
// shorter than the delay after which Membership repeats a ping.
constexpr Nanos kNoAnswer = 200ms;
// This many acks on a connection and none over UDP suggest that UDP is blocked.
constexpr unsigned kBlocked = 3;

}  // namespace

const char* NameOf(proto::DatagramFault fault) {
  switch (fault) {
    case proto::DatagramFault::kForeign:
      return "not of ssi";
    case proto::DatagramFault::kProtocol:
      return "another protocol";
    case proto::DatagramFault::kForged:
      return "another cluster key, or changed on the way";
    case proto::DatagramFault::kReplayed:
      return "sent a second time";
    case proto::DatagramFault::kOld:
      return "of an ssid that was started again since";
    case proto::DatagramFault::kMessage:
      return "not understood";
  }
  return "";
}

GossipRoutes::GossipRoutes(Loop& loop, const Clock& clock,
                           const proto::Key& cluster_key, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      key_(cluster_key),
      hooks_(std::move(hooks)),
      opener_(cluster_key) {}

Status GossipRoutes::Listen(const std::string& address) {
  SSI_ASSIGN(socket_, proto::DatagramSocket::Make(
                          loop_, address,
                          [this](std::span<const std::byte> datagram,
                                 const proto::SocketAddress& from) {
                            OnDatagram(datagram, from);
                          }));
  return {};
}

void GossipRoutes::SetSenderIdentity(NodeId self, std::uint64_t incarnation) {
  sealer_ =
      std::make_unique<proto::DatagramSealer>(key_, Raw(self), incarnation);
}

void GossipRoutes::SetAddress(NodeId node, const std::string& name,
                              const std::string& address) {
  Route& route = routes_[node];
  route.name = name;
  if (route.told == address) {
    return;
  }
  route = {name, address, {}, {}, 0};
  if (auto found =
          proto::ResolveAddress(address, proto::AddressUse::kConnect)) {
    route.address = found->front();
  }
}

// ---- out --------------------------------------------------------------------

void GossipRoutes::Send(NodeId to, const Datagram& datagram,
                        const InfoOf& info_of) {
  auto message = EncodeGossip(datagram, info_of, proto::kMaxDatagramMessage);
  Route& route = routes_[to];
  Nanos now = clock_.Boot();
  if (socket_ && route.address.size > 0) {
    socket_->Send(route.address, sealer_->Seal(message, now));
  }
  bool silent = route.asked != Nanos(0) && now - route.asked >= kNoAnswer;
  if (!socket_ || silent || answering_ == to) {
    hooks_.by_link(to, message);
  }
  if (datagram.kind == Datagram::Kind::kPing && route.asked == Nanos(0)) {
    route.asked = now;
  }
}

// ---- in ---------------------------------------------------------------------

void GossipRoutes::Drop(proto::DatagramFault fault, const std::string& from) {
  ++dropped_[static_cast<std::size_t>(fault)];
  if (repeats_.IsNew(HostOf(from) + NameOf(fault))) {
    spdlog::warn("a datagram from {} was dropped: {}", from, NameOf(fault));
  }
}

void GossipRoutes::OnDatagram(std::span<const std::byte> datagram,
                              const proto::SocketAddress& from) {
  std::string address = proto::FormatAddress(from);
  auto opened = opener_.Open(datagram, clock_.Boot());
  if (!opened) {
    Drop(opened.error(), address);
    return;
  }
  auto heard = DecodeGossip(opened->message);
  if (!heard || Raw(heard->datagram.from) != opened->sender) {
    Drop(proto::DatagramFault::kMessage, address);
    return;
  }
  for (auto& load : heard->datagram.loads) {
    load.age += opened->delay;
  }
  // Reply to the source address, which also works through NAT.
  NodeId sender = heard->datagram.from;
  routes_[sender].address = from;
  if (heard->datagram.kind == Datagram::Kind::kAck) {
    NoteAnswer(sender, false);
  }
  hooks_.on_gossip(*std::move(heard), address);
}

void GossipRoutes::OnLinkMessage(NodeId from,
                                 std::span<const std::byte> message) {
  auto heard = DecodeGossip(message);
  if (!heard || heard->datagram.from != from) {
    return;
  }
  if (heard->datagram.kind == Datagram::Kind::kAck) {
    NoteAnswer(from, true);
  }
  answering_ = from;
  hooks_.on_gossip(*std::move(heard), "");
  answering_ = NodeId{};
}

void GossipRoutes::NoteAnswer(NodeId from, bool by_link) {
  Route& route = routes_[from];
  if (!by_link) {
    if (route.link_answers >= kBlocked) {
      spdlog::info("node {} answers by UDP again", route.name);
    }
    route.asked = Nanos(0);
    route.link_answers = 0;
  } else if (socket_ && ++route.link_answers == kBlocked) {
    spdlog::warn(
        "node {} answers by TCP, but not by UDP: is UDP to {} blocked? Falling "
        "back to TCP, which causes more traffic",
        route.name, route.told);
  }
}

}  // namespace ssi
