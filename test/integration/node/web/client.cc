#include "client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace ssi::test {

UniqueFd ConnectTo(std::uint16_t port) {
  UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  timeval limit{.tv_sec = 10, .tv_usec = 0};
  REQUIRE(::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &limit,
                       sizeof limit) == 0);
  REQUIRE(::connect(socket.get(), reinterpret_cast<sockaddr*>(&address),
                    sizeof address) == 0);
  return socket;
}

std::string ReadToEnd(const UniqueFd& socket) {
  std::string all;
  std::array<char, 4096> part{};
  for (;;) {
    auto size = ::recv(socket.get(), part.data(), part.size(), 0);
    if (size < 0 && errno == EAGAIN) {
      FAIL("no answer in time");
    }
    if (size < 0 && errno == EINTR) {
      continue;  // a child of the server has exited
    }
    if (size <= 0) {
      return all;
    }
    all.append(part.data(), static_cast<std::size_t>(size));
  }
}

ClientResponse Parse(const std::string& answer) {
  ClientResponse heard;
  auto end = answer.find("\r\n\r\n");
  if (answer.starts_with("HTTP/1.1 ") && end != std::string::npos) {
    heard.status = std::atoi(answer.c_str() + 9);
    heard.head = answer.substr(0, end + 2);
    heard.body = answer.substr(end + 4);
  }
  return heard;
}

ClientResponse Say(std::uint16_t port, const ClientRequest& said) {
  auto socket = ConnectTo(port);
  auto text = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n"
      "Authorization: Bearer {}\r\n{}Content-Length: {}\r\n\r\n{}",
      said.method, said.path, said.host, said.secret, said.more,
      said.body.size(), said.body);
  // Where it is turned away, it may be so before it has said all.
  (void)::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
  return Parse(ReadToEnd(socket));
}

}  // namespace ssi::test
