// Fuzzes the daemon's network input: arbitrary bytes as a datagram, and
// arbitrary messages from a node that has the key.
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/check.h"
#include "node/membership/gossip_wire.h"
#include "node/membership/reachable_address.h"
#include "proto/datagram.h"
#include "proto/message.h"

namespace {

using namespace std::chrono_literals;
using ssi::proto::DatagramOpener;
using ssi::proto::DatagramSealer;

const ssi::proto::Key& TheKey() {
  static const auto* key = new ssi::proto::Key(ssi::proto::Key::FromBytes(
      std::array<std::byte, ssi::proto::kKeySize>{}));
  return *key;
}

void OpenStrange(std::span<const std::byte> bytes) {
  DatagramOpener opener(TheKey());
  SSI_CHECK(!opener.Open(bytes, 1s), "a datagram that nobody has sealed");
}

void OpenSealed(std::span<const std::byte> message) {
  static DatagramSealer sealer(TheKey(), 1, 1);
  static DatagramOpener opener(TheKey());
  auto datagram = sealer.Seal(message, 1s);
  SSI_CHECK(opener.Open(datagram, 1s).has_value(), "a good datagram");
  SSI_CHECK(!opener.Open(datagram, 1s), "a datagram that came twice");
}

void Decode(std::span<const std::byte> message) {
  auto heard = ssi::DecodeGossip(message);
  if (heard) {
    auto again = ssi::EncodeGossip(
        heard->datagram, [](ssi::balancer::NodeId) { return nullptr; },
        ssi::proto::kMaxDatagramMessage);
    SSI_CHECK(ssi::DecodeGossip(again).has_value(), "what was understood");
  }
  (void)ssi::DecodeState(message);
  ssi::wire::NodeInfo info;  // as src/node/membership/discovery.cc reads it
  if (ssi::proto::DecodeMessage(message, info) &&
      ssi::IsNodeName(info.name())) {
    (void)ssi::Reachable(info.address(), ssi::HostOf(info.address()));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  auto bytes = std::as_bytes(std::span(data, size));
  OpenStrange(bytes);
  if (size <= ssi::proto::kMaxDatagramMessage) {
    OpenSealed(bytes);
  }
  Decode(bytes);
  return 0;
}
