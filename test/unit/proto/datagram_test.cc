#include "proto/datagram.h"

#include <cstring>
#include <random>
#include <set>

#include <catch2/catch.hpp>

#include "base/loop.h"
#include "proto/datagram_socket.h"
#include "proto/version.h"
#include "support.h"

namespace ssi::proto::test {
namespace {

constexpr std::uint64_t kSender = 77;

struct Ends {
  DatagramSealer sealer{TestKey(1), kSender, 5};
  DatagramOpener opener{TestKey(1)};
};

std::optional<DatagramFault> FaultOf(DatagramOpener& opener, const Bytes& bytes,
                                     Nanos now = 1s) {
  auto opened = opener.Open(bytes, now);
  return opened ? std::nullopt : std::optional(opened.error());
}

TEST_CASE("a datagram can be opened once, with the right key", "[proto]") {
  Ends ends;
  Bytes message = Pattern(kMaxDatagramMessage);
  auto datagram = ends.sealer.Seal(message, 1s);
  CHECK(datagram.size() == kMaxDatagram);
  auto opened = ends.opener.Open(datagram, 90s);
  REQUIRE(opened);
  CHECK(opened->message == message);
  CHECK(opened->sender == kSender);
  CHECK(opened->incarnation == 5);
  CHECK(FaultOf(ends.opener, datagram) == DatagramFault::kReplayed);
  DatagramOpener other(TestKey(2));
  CHECK(FaultOf(other, datagram) == DatagramFault::kForged);
  CHECK(ends.opener.Open(ends.sealer.Seal({}, 1s), 1s)->message.empty());
}

TEST_CASE("no changed bit and no cut of a datagram passes", "[proto]") {
  Ends ends;
  auto datagram = ends.sealer.Seal(Pattern(40), 1s);
  for (std::size_t bit = 0; bit < 8 * datagram.size(); ++bit) {
    Bytes changed = datagram;
    changed[bit / 8] ^= static_cast<std::byte>(1U << bit % 8);
    INFO("bit " << bit);
    REQUIRE(FaultOf(ends.opener, changed));
  }
  for (std::size_t size = 0; size < datagram.size(); ++size) {
    REQUIRE(FaultOf(ends.opener, Bytes(datagram.begin(),
                                       datagram.begin() +
                                           static_cast<std::ptrdiff_t>(size))));
  }
  CHECK_FALSE(FaultOf(ends.opener, datagram));  // it is still good
}

TEST_CASE("a datagram of another protocol is distinguished from a forged one",
          "[proto]") {
  Ends ends;
  auto datagram = ends.sealer.Seal(Pattern(40), 1s);
  std::uint16_t next = kVersion + 1;
  std::memcpy(datagram.data() + 4, &next, sizeof next);
  CHECK(FaultOf(ends.opener, datagram) == DatagramFault::kProtocol);
  CHECK(FaultOf(ends.opener, Pattern(300)) == DatagramFault::kForeign);
  CHECK(FaultOf(ends.opener, {}) == DatagramFault::kForeign);
}

TEST_CASE("datagrams may overtake each other, but not come twice", "[proto]") {
  Ends ends;
  std::vector<Bytes> sent;
  for (int i = 0; i < 600; ++i) {
    sent.push_back(ends.sealer.Seal(Pattern(8), 1s));
  }
  std::mt19937 random(3);
  // Each within a distance that a window covers.
  for (std::size_t i = 0; i < sent.size(); i += 100) {
    std::shuffle(sent.begin() + static_cast<std::ptrdiff_t>(i),
                 sent.begin() + static_cast<std::ptrdiff_t>(i) + 100, random);
  }
  for (const auto& datagram : sent) {
    REQUIRE_FALSE(FaultOf(ends.opener, datagram));
  }
  for (const auto& datagram : sent) {
    REQUIRE(FaultOf(ends.opener, datagram) == DatagramFault::kReplayed);
  }
}

TEST_CASE("datagrams of an earlier incarnation cannot be replayed", "[proto]") {
  Ends ends;
  auto first = ends.sealer.Seal(Pattern(8), 1s);
  auto second = ends.sealer.Seal(Pattern(8), 1s);
  CHECK_FALSE(FaultOf(ends.opener, first));
  DatagramSealer restarted(TestKey(1), kSender, 6);
  auto later = restarted.Seal(Pattern(8), 1s);
  CHECK_FALSE(FaultOf(ends.opener, later));
  CHECK(FaultOf(ends.opener, second) == DatagramFault::kOld);
  // Somebody else with the same name and incarnation.
  DatagramSealer twin(TestKey(1), kSender, 6);
  CHECK(FaultOf(ends.opener, twin.Seal(Pattern(8), 1s)) == DatagramFault::kOld);
  CHECK(FaultOf(ends.opener, later) == DatagramFault::kReplayed);
}

// As the nodes do that look for each other on their link.
TEST_CASE("a sender whose clock was set back is accepted after a silence",
          "[proto]") {
  DatagramOpener opener(TestKey(1), 5s);
  DatagramSealer first(TestKey(1), kSender, 100);
  auto late = first.Seal(Pattern(8), 1s);
  CHECK_FALSE(FaultOf(opener, first.Seal(Pattern(8), 1s), 10s));
  // It is started again, in the year before.
  DatagramSealer again(TestKey(1), kSender, 3);
  CHECK(FaultOf(opener, again.Seal(Pattern(8), 2s), 11s) ==
        DatagramFault::kOld);
  auto heard = again.Seal(Pattern(8), 6s);
  CHECK_FALSE(FaultOf(opener, heard, 15s));
  CHECK(FaultOf(opener, heard, 15s) == DatagramFault::kReplayed);
  CHECK_FALSE(FaultOf(opener, again.Seal(Pattern(8), 7s), 16s));
  // The one before has a later number, but no other opener takes it back.
  CHECK_FALSE(FaultOf(opener, late, 17s));
  DatagramOpener strict(TestKey(1));
  CHECK_FALSE(FaultOf(strict, late, 10s));
  CHECK(FaultOf(strict, again.Seal(Pattern(8), 8s), 10h) ==
        DatagramFault::kOld);
}

TEST_CASE("equal plaintexts never give equal ciphertexts", "[proto]") {
  std::set<Bytes> seen;
  for (int start = 0; start < 20; ++start) {
    DatagramSealer sealer(TestKey(1), kSender, 5);  // its clock was put back
    for (int i = 0; i < 20; ++i) {
      auto datagram = sealer.Seal(Pattern(30), 1s);
      CHECK(seen.emplace(datagram.begin() + kDatagramHeader, datagram.end())
                .second);
    }
  }
}

TEST_CASE("a datagram reveals its queueing delay", "[proto]") {
  Ends ends;
  auto delay = [&](Nanos sent, Nanos now) {
    return ends.opener.Open(ends.sealer.Seal({}, sent), now)->delay;
  };
  CHECK(delay(100s, 7s) == 0s);  // the clocks have nothing in common
  CHECK(delay(101s, 8s + 10ms) >= 8ms);
  CHECK(delay(102s, 19s) >= 9s);
  CHECK(delay(112s, 19s) == 0s);
  // A clock that goes wrong by 1 in 2000 is not a delay.
  CHECK(delay(112s + 100'000s, 19s + 100'050s) == 0s);
}

TEST_CASE("datagrams go from socket to socket", "[proto]") {
  Loop loop;
  std::vector<Bytes> got;
  SocketAddress sender;
  auto note = [&](std::span<const std::byte> bytes, const SocketAddress& from) {
    got.emplace_back(bytes.begin(), bytes.end());
    sender = from;
  };
  auto a = DatagramSocket::Make(loop, "127.0.0.1:0", note);
  auto b = DatagramSocket::Make(loop, "127.0.0.1:0", note);
  REQUIRE(a);
  REQUIRE(b);
  auto address = (*b)->address();
  REQUIRE(address);
  (*a)->Send(ResolveAddress(*address, AddressUse::kConnect)->front(),
             Pattern(100));
  REQUIRE(RunUntil(loop, [&] { return got.size() == 1; }));
  CHECK(got[0] == Pattern(100));
  (*b)->Send(sender, Pattern(3000));  // too long: its length still shows
  REQUIRE(RunUntil(loop, [&] { return got.size() == 2; }));
  CHECK(got[1].size() == kMaxDatagram + 1);
  CHECK_FALSE(DatagramSocket::Make(loop, *address, note));
}

}  // namespace
}  // namespace ssi::proto::test
