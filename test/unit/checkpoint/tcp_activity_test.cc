#include "checkpoint/sockets/tcp_activity.h"

#include <poll.h>
#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {
namespace {

void SendTo(const TcpSocket& receiver, const TcpSocket& sender) {
  REQUIRE(sender.Send("text") == 4);
  pollfd arrival{receiver.fd(), POLLIN, 0};
  REQUIRE(::poll(&arrival, 1, 10'000) == 1);
}

TEST_CASE("a connection is at rest before a request and after its answer") {
  const bool is_ipv4 = GENERATE(true, false);
  const auto listener = TcpSocket::Make(is_ipv4);
  if (!listener || !listener->Bind(listener->BoundAddress().OnLoopback())) {
    REQUIRE_FALSE(is_ipv4);
    return;
  }
  REQUIRE(::listen(listener->fd(), 1) == 0);
  sockaddr_storage storage{};
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  REQUIRE(::getsockname(listener->fd(), address, &size) == 0);
  const TcpSocket client(UniqueFd(::socket(storage.ss_family, SOCK_STREAM, 0)));
  REQUIRE(::connect(client.fd(), address, size) == 0);
  const TcpSocket server(
      UniqueFd(::accept4(listener->fd(), nullptr, nullptr, SOCK_CLOEXEC)));
  const TcpLine line{client.BoundAddress(), client.Peer()};

  CHECK(IsAtRest(line));
  SendTo(server, client);
  CHECK_FALSE(IsAtRest(line));
  SendTo(client, server);
  CHECK_FALSE(IsAtRest(line));
  CHECK(client.Receive() == "text");
  CHECK(IsAtRest(line));
  CHECK_FALSE(IsAtRest({line.own, line.own}));
}

}  // namespace
}  // namespace ssi::checkpoint
