// Tests that repeated checkpoints see all datagrams in a socket's queue.
#include "checkpoint/sockets/datagram_queue.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"

namespace ssi::checkpoint {
namespace {

using Payloads = std::vector<std::string>;

struct Channel {
  UniqueFd sender;
  UniqueFd receiver;

  void Send(const Payloads& payloads) const {
    for (const std::string& data : payloads) {
      REQUIRE(::send(sender.get(), data.data(), data.size(), 0) ==
              std::ssize(data));
    }
  }
  void Receive(const Payloads& payloads) const {
    for (const std::string& data : payloads) {
      REQUIRE(::recv(receiver.get(), nullptr, 0, MSG_TRUNC | MSG_DONTWAIT) ==
              std::ssize(data));
    }
  }
  [[nodiscard]] Payloads Peek() const {
    const auto datagrams = PeekDatagrams(receiver);
    REQUIRE(datagrams);
    Payloads payloads;
    for (const Datagram& datagram : *datagrams) {
      payloads.push_back(datagram.data());
    }
    return payloads;
  }
};

Channel UnixChannel(int type) {
  auto pair = MakeSocketPair(type);
  REQUIRE(pair);
  return {std::move(pair->first), std::move(pair->second)};
}

Channel UdpChannel() {
  Channel channel{UniqueFd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)),
                  UniqueFd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0))};
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  REQUIRE(::bind(channel.receiver.get(), generic, size) == 0);
  REQUIRE(::getsockname(channel.receiver.get(), generic, &size) == 0);
  REQUIRE(::connect(channel.sender.get(), generic, size) == 0);
  return channel;
}

TEST_CASE("every peek finds the empty datagrams that are still queued") {
  for (const Channel& channel :
       {UdpChannel(), UnixChannel(SOCK_DGRAM), UnixChannel(SOCK_SEQPACKET)}) {
    const Payloads first = {"a", "", "", "a", ""};
    channel.Send(first);
    CHECK(channel.Peek() == first);
    CHECK(channel.Peek() == first);

    channel.Receive({"a", ""});
    channel.Send({"", "bc"});
    const Payloads second = {"", "a", "", "", "bc"};
    CHECK(channel.Peek() == second);

    // Equal contents do not bring back the empty ones between them.
    channel.Receive(second);
    channel.Send({"a", "bc"});
    CHECK(channel.Peek() == Payloads{"a", "bc"});
  }
}

TEST_CASE("an empty datagram is not taken for end-of-file") {
  Channel channel = UnixChannel(SOCK_SEQPACKET);
  channel.Send({"a", "", "b"});
  channel.sender.Reset();
  CHECK(channel.Peek() == Payloads{"a", "", "b"});
}

TEST_CASE("peeking at datagrams leaves the socket's options as they were") {
  const int timestamps = GENERATE(0, 1);
  const Channel channel = UdpChannel();
  REQUIRE(SetSocketOption(channel.receiver, SO_TIMESTAMP, timestamps));
  channel.Send({"a"});
  CHECK(channel.Peek() == Payloads{"a"});
  CHECK(GetSocketOption(channel.receiver, SO_TIMESTAMP) == timestamps);
  CHECK(GetSocketOption(channel.receiver, SO_TIMESTAMPNS) == 0);
  CHECK(GetSocketOption(channel.receiver, SO_PEEK_OFF) == -1);
}

}  // namespace
}  // namespace ssi::checkpoint
