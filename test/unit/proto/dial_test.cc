#include "proto/dial.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "proto/key.h"
#include "proto/listen.h"
#include "support.h"

namespace ssi::proto {
namespace {

using namespace test;

// A node behind an MTU black hole that drops the data of the first `lost`
// connections.
struct FarNode {
  explicit FarNode(std::size_t lost) {
    listener = *Listener::Make(loop, "127.0.0.1:0", [this, lost](UniqueFd fd) {
      int largest = 0;
      socklen_t size = sizeof largest;
      REQUIRE(::getsockopt(fd.get(), IPPROTO_TCP, TCP_MAXSEG, &largest,
                           &size) == 0);
      packets.push_back(largest);
      if (packets.size() <= lost) {
        unheard.push_back(std::move(fd));
        return;
      }
      greeting = Greeting::Accepting(
          loop, std::move(fd), [this](Result<Greeted> greeted) {
            REQUIRE(greeted);
            CHECK(SendAnswer(greeted->socket.get(), Verdict::kOk));
            met = std::move(greeted->socket);
          });
    });
  }

  Result<Dial::Dialed> Call() {
    wire::SessionOpened where;
    where.set_address(listener->address());
    where.set_key(std::string(kKeySize, 'k'));
    std::optional<Result<Dial::Dialed>> result;
    const Dial dial(loop, where, Purpose::kCalls, [&](auto dialed) {
      CHECK_FALSE(result.has_value());
      result = std::move(dialed);
    });
    REQUIRE(RunUntil(loop, [&] { return result.has_value(); }));
    return *std::move(result);
  }

  Loop loop;
  std::vector<UniqueFd> unheard;
  std::vector<int> packets;  // the largest that may be sent, for each call
  std::unique_ptr<Greeting> greeting;
  UniqueFd met;
  std::unique_ptr<Listener> listener;
};

TEST_CASE("a node is dialled once on a good link", "[proto]") {
  FarNode node(0);
  REQUIRE(node.Call());
  REQUIRE(node.packets.size() == 1);
  CHECK(node.packets[0] > 1000);
}

TEST_CASE("where large packets vanish small ones are sent", "[proto]") {
  FarNode node(1);
  REQUIRE(node.Call());
  REQUIRE(node.packets.size() == 2);
  CHECK(node.packets[1] <= 536);
}

TEST_CASE("a link that passes nothing is reported", "[proto]") {
  FarNode node(2);
  auto result = node.Call();
  REQUIRE_FALSE(result);
  CHECK(result.error().code == ErrorCode::kGone);
}

}  // namespace
}  // namespace ssi::proto
