#include "node/membership/discovery.h"

#include "balancer/events.h"
#include "node/membership/gossip_wire.h"
#include "node/membership/reach.h"
#include "proto/address.h"
#include "proto/message.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Of the block for one's own site (RFC 2365); no router passes it on, because
// its TTL is 1. The port is not one at which an ssid listens.
constexpr const char* kGroup = "239.255.74.21:7420";
constexpr Nanos kCallEvery = 1s;
// Who is alone and has said nothing for so long has ended, or is alone no more.
// To hear old words again is no harm: they lead to a connection, on which both
// sides prove who they are.
constexpr Nanos kSilence = 5 * kCallEvery;
// Of many members that hear a newcomer the first lets it in, and the others
// have heard of that when it is their turn.
constexpr std::int64_t kMostDelay = Nanos(500ms).count();

}  // namespace

Result<std::unique_ptr<Discovery>> Discovery::Start(
    Loop& loop, const Clock& clock, const proto::Key& cluster_key,
    const wire::NodeInfo& self, Hooks hooks) {
  std::unique_ptr<Discovery> discovery(new Discovery(
      loop, clock, cluster_key.Derive("discovery"), self, std::move(hooks)));
  SSI_ASSIGN(discovery->socket_,
             proto::DatagramSocket::Join(
                 loop, kGroup,
                 [at = discovery.get()](std::span<const std::byte> datagram,
                                        const proto::SocketAddress& from) {
                   at->OnDatagram(datagram, from);
                 }));
  discovery->Tick();
  return discovery;
}

Discovery::Discovery(Loop& loop, const Clock& clock, const proto::Key& key,
                     const wire::NodeInfo& self, Hooks hooks)
    : clock_(clock),
      self_(self),
      hooks_(std::move(hooks)),
      sealer_(key, Raw(balancer::IdOf(self.name())), self.incarnation()),
      opener_(key, kSilence),
      random_(RandomId()),
      tick_(loop),
      join_(loop) {}

void Discovery::Tick() {
  tick_.Start(kCallEvery, [this] { Tick(); });
  if (!hooks_.is_alone()) {
    return;
  }
  wire::NodeInfo brief;
  brief.set_name(self_.name());
  brief.set_address(self_.address());
  auto message = proto::EncodeMessage(brief, proto::kMaxDatagramMessage);
  auto group = proto::ResolveAddress(kGroup, proto::AddressUse::kConnect);
  if (message && group) {
    socket_->SendToLinks(group->front(), sealer_.Seal(*message, clock_.Boot()));
  }
}

// What is not of this cluster is none of its business, and not worth a word.
void Discovery::OnDatagram(std::span<const std::byte> datagram,
                           const proto::SocketAddress& from) {
  auto opened = opener_.Open(datagram, clock_.Boot());
  wire::NodeInfo info;
  if (!opened || !proto::DecodeMessage(opened->message, info) ||
      !IsNodeName(info.name()) || info.name() == self_.name() ||
      hooks_.knows(info.name()) || join_.running()) {
    return;
  }
  std::string address =
      Reachable(info.address(), HostOf(proto::FormatAddress(from)));
  Nanos delay(
      std::uniform_int_distribution<std::int64_t>(0, kMostDelay)(random_));
  join_.Start(delay, [this, name = info.name(), address] {
    if (!hooks_.knows(name)) {
      hooks_.join(address);
    }
  });
}

}  // namespace ssi
