#include "node/membership/discovery.h"

#include "balancer/events.h"
#include "node/membership/gossip_wire.h"
#include "node/membership/reachable_address.h"
#include "proto/address.h"
#include "proto/message.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// An administratively scoped group (RFC 2365). The TTL is 1, so routers do not
// forward it. The port differs from ssid's listening port.
constexpr const char* kGroup = "239.255.74.21:7420";
constexpr Nanos kAnnounceInterval = 1s;
// A node that is silent for this long has exited or found peers. Replayed
// announcements are harmless: they only lead to a mutually authenticated
// connection.
constexpr Nanos kSilence = 5 * kAnnounceInterval;
// Members wait a random time, so that the first one admits the new node and the
// others learn of it before their turn.
constexpr std::int64_t kMaxDelay = Nanos(500ms).count();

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
  tick_.Start(kAnnounceInterval, [this] { Tick(); });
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

// Datagrams from outside this cluster are ignored silently.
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
      std::uniform_int_distribution<std::int64_t>(0, kMaxDelay)(random_));
  join_.Start(delay, [this, name = info.name(), address] {
    if (!hooks_.knows(name)) {
      hooks_.join(address);
    }
  });
}

}  // namespace ssi
