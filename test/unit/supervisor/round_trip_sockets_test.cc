// Sockets, their addresses and options against the kernel.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <cstring>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "unit/supervisor/round_trip.h"
#include "unit/supervisor/socket_pair.h"

namespace ssi::supervisor {
namespace {

// A port that the kernel chooses.
sockaddr_in Bound(RoundTrip& call, int fd) {
  sockaddr_in name{};
  name.sin_family = AF_INET;
  name.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(call(SYS_bind, fd, &name, sizeof name) == 0);
  socklen_t size = sizeof name;
  REQUIRE(call(SYS_getsockname, fd, &name, &size) == 0);
  CHECK(size == sizeof name);
  CHECK(name.sin_port != 0);
  return name;
}

TEST_CASE("a TCP connection", "[round]") {
  RoundTrip call;
  UniqueFd listener(
      static_cast<int>(call(SYS_socket, AF_INET, SOCK_STREAM, 0)));
  sockaddr_in name = Bound(call, listener.get());
  REQUIRE(call(SYS_listen, listener.get(), 5) == 0);
  UniqueFd client(static_cast<int>(call(SYS_socket, AF_INET, SOCK_STREAM, 0)));
  REQUIRE(call(SYS_connect, client.get(), &name, sizeof name) == 0);
  sockaddr_in peer{};
  socklen_t size = 1000;  // more than there is
  UniqueFd server(static_cast<int>(
      call(SYS_accept4, listener.get(), &peer, &size, SOCK_CLOEXEC)));
  REQUIRE(server.get() >= 0);
  CHECK(size == sizeof peer);
  CHECK(::fcntl(server.get(), F_GETFD) == FD_CLOEXEC);
  sockaddr_in own{};
  size = 4;  // less than there is: cut, and told
  CHECK(call(SYS_getsockname, client.get(), &own, &size) == 0);
  CHECK(size == sizeof own);
  CHECK(own.sin_port == peer.sin_port);
  CHECK(own.sin_addr.s_addr == 0);
  CHECK(call(SYS_sendto, client.get(), "hello", 5, 0, 0, 0) == 5);
  std::array<char, 8> in{};
  size = sizeof own;
  CHECK(call(SYS_recvfrom, server.get(), in.data(), in.size(), MSG_PEEK, &own,
             &size) == 5);
  CHECK(size == 0);  // a stream says nothing
  CHECK(call(SYS_recvfrom, server.get(), in.data(), 3, MSG_TRUNC, 0, 0) == 3);
  CHECK(std::string(in.data(), 5) == "hello");  // TCP has thrown them away
  CHECK(call(SYS_shutdown, client.get(), SHUT_WR) == 0);
  CHECK(call(SYS_recvfrom, server.get(), in.data(), 8, 0, 0, 0) == 2);
  CHECK(std::string(in.data(), 2) == "lo");
  CHECK(call(SYS_recvfrom, server.get(), in.data(), 8, 0, 0, 0) == 0);
}

TEST_CASE("datagrams keep their borders and their senders", "[round]") {
  RoundTrip call;
  UniqueFd one(::socket(AF_INET, SOCK_DGRAM, 0));
  UniqueFd other(::socket(AF_INET, SOCK_DGRAM, 0));
  sockaddr_in from = Bound(call, one.get());
  sockaddr_in to = Bound(call, other.get());
  std::vector<unsigned char> large = SomeBytes(65507);  // the largest of UDP
  std::vector<unsigned char> in(100'000);
  for (std::size_t size : {std::size_t{0}, std::size_t{1}, large.size()}) {
    CHECK(call(SYS_sendto, one.get(), large.data(), size, 0, &to, sizeof to) ==
          static_cast<std::int64_t>(size));
    sockaddr_in sender{};
    socklen_t length = sizeof sender;
    CHECK(call(SYS_recvfrom, other.get(), in.data(), 10, MSG_PEEK | MSG_TRUNC,
               0, 0) == static_cast<std::int64_t>(size));
    CHECK(call(SYS_recvfrom, other.get(), in.data(), in.size(), 0, &sender,
               &length) == static_cast<std::int64_t>(size));
    CHECK(sender.sin_port == from.sin_port);
    CHECK(std::memcmp(in.data(), large.data(), size) == 0);
  }
  CHECK(call(SYS_sendto, one.get(), in.data(), 65508, 0, &to, sizeof to) ==
        -EMSGSIZE);
}

TEST_CASE("a large datagram of a Unix socket is whole", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_SEQPACKET);
  std::vector<unsigned char> out = SomeBytes(150'000);
  std::vector<unsigned char> in(3 * kMaxCallData);
  CHECK(call(SYS_sendto, pair.one.get(), out.data(), out.size(), 0, 0, 0) ==
        150'000);
  CHECK(call(SYS_recvfrom, pair.other.get(), in.data(), in.size(), 0, 0, 0) ==
        150'000);
  in.resize(out.size());
  CHECK((in == out));
}

TEST_CASE("more than a window to a stream, and all of it back", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_STREAM);
  std::vector<unsigned char> out = SomeBytes(2 * kMaxCallData + 12345);
  std::vector<unsigned char> in(out.size());
  auto size = static_cast<std::int64_t>(out.size());
  std::thread reader([&] {
    std::size_t got = 0;
    while (got < in.size()) {
      got += static_cast<std::size_t>(std::max<ssize_t>(
          0, ::read(pair.other.get(), in.data() + got, in.size() - got)));
    }
  });
  CHECK(call(SYS_sendto, pair.one.get(), out.data(), out.size(), 0, 0, 0) ==
        size);
  CHECK(call.pieces == 3);
  reader.join();
  CHECK((in == out));
  std::ranges::fill(in, 0);
  std::thread writer(
      [&] { (void)WriteAll(pair.one.get(), out.data(), out.size()); });
  CHECK(call(SYS_recvfrom, pair.other.get(), in.data(), in.size(), MSG_WAITALL,
             0, 0) == size);
  writer.join();
  CHECK((in == out));
}

TEST_CASE("bad addresses and lengths fail as natively", "[round]") {
  EdgePage edge;
  SocketPair pair(SOCK_STREAM);
  UniqueFd udp(::socket(AF_INET, SOCK_DGRAM, 0));
  UniqueFd file = MakeMemFd("no socket").value();
  sockaddr_in name{};
  name.sin_family = AF_INET;
  for (int fd : {pair.one.get(), udp.get(), file.get(), 999}) {
    for (std::uint64_t address : {std::uint64_t{0}, Word(edge.Bad()),
                                  Word(&name), std::uint64_t{1} << 63}) {
      for (std::uint64_t length :
           {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{16},
            std::uint64_t{128}, std::uint64_t{129}, ~std::uint64_t{0}}) {
        SameAsNative(SYS_connect, {Word(fd), address, length});
        SameAsNative(SYS_sendto,
                     {Word(fd), Word("x"), 0, MSG_NOSIGNAL, address, length});
        SameAsNative(SYS_sendto, {Word(fd), address, 1, MSG_NOSIGNAL,
                                  Word(edge.Bad()), length});
        std::array<std::int32_t, 2> sizes{};
        sizes.fill(static_cast<std::int32_t>(length));
        RoundTrip call;
        std::int64_t native =
            RawCall(SYS_getsockname, {Word(fd), address, Word(sizes.data())});
        CHECK(call(SYS_getsockname, fd, address, &sizes[1]) == native);
        CHECK(sizes[0] == sizes[1]);
      }
      SameAsNative(SYS_getsockname, {Word(fd), address, Word(edge.Bad())});
      SameAsNative(SYS_recvfrom, {Word(fd), address, 10, MSG_DONTWAIT, 0, 0});
    }
  }
}

TEST_CASE("a new descriptor that cannot be returned is closed", "[round]") {
  RoundTrip call;
  UniqueFd listener(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in name = Bound(call, listener.get());
  REQUIRE(::listen(listener.get(), 5) == 0);
  UniqueFd client(::socket(AF_INET, SOCK_STREAM, 0));
  REQUIRE(::connect(client.get(), reinterpret_cast<sockaddr*>(&name),
                    sizeof name) == 0);
  EdgePage edge;
  std::memset(edge.Last(4096), 0, 4096);
  auto* size = reinterpret_cast<int*>(edge.Last(4));
  *size = sizeof name;
  REQUIRE(::mprotect(edge.Last(4096), 4096, PROT_READ) == 0);
  CHECK(call(SYS_accept, listener.get(), edge.Last(100), size) == -EFAULT);
  REQUIRE(call.undo.close.size() == 1);
  CHECK(::close(call.undo.close[0]) == 0);
}

TEST_CASE("socketpair", "[round]") {
  RoundTrip call;
  std::array<int, 2> fds{-1, -1};
  CHECK(call(SYS_socketpair, AF_UNIX, SOCK_DGRAM, 0, fds.data()) == 0);
  CHECK(::close(fds[0]) == 0);
  CHECK(::close(fds[1]) == 0);
  CHECK(call(SYS_socketpair, AF_INET, SOCK_DGRAM, 0, fds.data()) ==
        -EOPNOTSUPP);
}

TEST_CASE("options are bytes with a length", "[round]") {
  RoundTrip call;
  EdgePage edge;
  UniqueFd tcp(::socket(AF_INET, SOCK_STREAM, 0));
  int on = 1;
  CHECK(call(SYS_setsockopt, tcp.get(), IPPROTO_TCP, TCP_NODELAY, &on, 4) == 0);
  int value = 0;
  socklen_t size = 1 << 30;  // the kernel fills what there is
  CHECK(call(SYS_getsockopt, tcp.get(), IPPROTO_TCP, TCP_NODELAY, &value,
             &size) == 0);
  CHECK(value == 1);
  CHECK(size == 4);
  tcp_info info{};
  size = sizeof info;
  CHECK(call(SYS_getsockopt, tcp.get(), IPPROTO_TCP, TCP_INFO, &info, &size) ==
        0);
  CHECK(size == sizeof info);
  CHECK(info.tcpi_state == TCP_CLOSE);
  timeval limit{3, 0};
  CHECK(call(SYS_setsockopt, tcp.get(), SOL_SOCKET, SO_RCVTIMEO, &limit,
             sizeof limit) == 0);
  for (std::uint64_t length : {0ULL, 1ULL, 3ULL, 4ULL, 1000ULL, ~0ULL}) {
    SameAsNative(SYS_setsockopt, {Word(tcp.get()), SOL_SOCKET, SO_KEEPALIVE,
                                  Word(edge.Last(4096)), length});
    SameAsNative(SYS_setsockopt, {Word(tcp.get()), SOL_SOCKET, SO_KEEPALIVE,
                                  Word(edge.Bad()), length});
    auto room = static_cast<std::int32_t>(length);
    SameAsNative(SYS_getsockopt, {Word(tcp.get()), SOL_SOCKET, SO_KEEPALIVE,
                                  Word(edge.Bad()), Word(&room)});
  }
  SameAsNative(SYS_getsockopt, {Word(tcp.get()), SOL_SOCKET, SO_KEEPALIVE,
                                Word(&value), Word(edge.Bad())});
}

TEST_CASE("a socket's filter", "[round]") {
  RoundTrip call;
  EdgePage edge;
  SocketPair pair(SOCK_DGRAM);
  // Takes the first three bytes.
  std::array<sock_filter, 2> steps{
      {{BPF_LD | BPF_IMM, 0, 0, 3}, {BPF_RET | BPF_A, 0, 0, 0}}};
  sock_fprog program{2, steps.data()};
  CHECK(call(SYS_setsockopt, pair.other.get(), SOL_SOCKET, SO_ATTACH_FILTER,
             &program, sizeof program) == 0);
  CHECK(::write(pair.one.get(), "hello", 5) == 5);
  std::array<char, 8> in{};
  CHECK(::read(pair.other.get(), in.data(), in.size()) == 3);
  std::array<sock_filter, 2> back{};
  socklen_t count = 2;  // instructions, not bytes
  CHECK(call(SYS_getsockopt, pair.other.get(), SOL_SOCKET, SO_GET_FILTER,
             back.data(), &count) == 0);
  CHECK(count == 2);
  CHECK(std::memcmp(back.data(), steps.data(), sizeof steps) == 0);
  for (sock_fprog bad :
       {sock_fprog{0, steps.data()}, sock_fprog{5000, steps.data()},
        sock_fprog{2, nullptr},
        sock_fprog{2, reinterpret_cast<sock_filter*>(edge.Bad())}}) {
    for (std::uint64_t size : {15ULL, 16ULL, 17ULL}) {
      SameAsNative(SYS_setsockopt, {Word(pair.one.get()), SOL_SOCKET,
                                    SO_ATTACH_FILTER, Word(&bad), size});
    }
  }
}

}  // namespace
}  // namespace ssi::supervisor
