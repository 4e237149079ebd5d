// Tests invalid UDP datagrams and the fallback to TCP.
#include <catch2/catch.hpp>

#include "base/loop.h"
#include "cluster/errors/extra_node.h"
#include "cluster/membership/views.h"
#include "proto/datagram.h"
#include "proto/datagram_socket.h"
#include "proto/gossip.pb.h"
#include "proto/message.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Bytes = std::vector<std::byte>;

Bytes SealedBy(const proto::Key& key, std::uint64_t says_to_be) {
  constexpr std::uint64_t kStranger = 77;
  proto::DatagramSealer sealer(key, kStranger, 1);
  wire::Gossip message;
  message.set_from(says_to_be);
  return sealer.Seal(*proto::EncodeMessage(message), 1s);
}

TEST_CASE("invalid datagrams are dropped and counted", "[sample][membership]") {
  Cluster cluster;
  auto key = proto::Key::Load(cluster.runtime_dir() + "/local/key");
  REQUIRE(key);
  Loop loop;
  auto socket = proto::DatagramSocket::Make(
      loop, "127.0.0.1:0", [](auto, const proto::SocketAddress&) {});
  REQUIRE(socket);
  auto n1 =
      proto::ResolveAddress(cluster.address("n1"), proto::AddressUse::kConnect)
          ->front();
  auto good = SealedBy(*key, 77);
  (*socket)->Send(n1, good);
  (*socket)->Send(n1, good);  // replayed
  auto cut = good;
  cut.resize(cut.size() - 1);
  (*socket)->Send(n1, cut);
  (*socket)->Send(n1, SealedBy(*proto::Key::Random(), 77));
  (*socket)->Send(n1, Bytes(100));
  (*socket)->Send(n1, SealedBy(*key, 78));  // of an older incarnation, too
  View view(cluster, "n1");
  std::string nodes;
  auto counted = [&](const std::string& reason) {
    return Eventually(
        [&] {
          nodes = view.Ssictl({"nodes", "--json"}).out;
          return nodes.find(reason) != std::string::npos;
        },
        10s);
  };
  CHECK(counted(R"("sent a second time": "1")"));
  CHECK(counted(R"("another cluster key, or changed on the way": "2")"));
  CHECK(counted(R"("not of ssi": "1")"));
  CHECK(counted(R"("of an ssid that was started again since": "1")"));
  INFO(nodes);
  CHECK(view.States().size() == 2);
  CHECK(view.Sees("n2", "up"));
}

TEST_CASE("membership falls back to TCP when UDP is blocked",
          "[sample][membership]") {
  Cluster cluster(1);
  ExtraNode deaf(
      cluster,
      {.under = {std::string(SSI_BIN_DIR) + "/../tests/without", "udp"}});
  deaf.AwaitUp();
  CHECK(deaf.LogSays("membership falls back to TCP"));
  CHECK(Eventually(
      [&] {
        return cluster.log("n1").find(
                   "node n2 answers by TCP, but not by UDP") !=
               std::string::npos;
      },
      20s));
  View n1(cluster, "n1");
  CHECK(n1.Sees("n2", "up"));
  CHECK(n1.Events().find("n2 is down") == std::string::npos);
}

}  // namespace
}  // namespace ssi::test
