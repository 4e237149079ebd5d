// Unix sockets: pairs, named and abstract ones, who is at the other end.
// Argument: SECONDS.
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>

#include <cstddef>

#include "guest.h"

namespace {

unsigned char bytes[100'000];
unsigned char back[100'000];

void Transfer(int from, int to, std::uint64_t seed) {
  for (const std::size_t size : {1UL, 1000UL, 60'000UL}) {
    guest::Fill(bytes, size, seed);
    SSI_EQ(send(from, bytes, size, MSG_NOSIGNAL), size);
    guest::Compute(1);
    std::size_t got = 0;
    while (got < size) {
      got +=
          static_cast<std::size_t>(SSI_OK(recv(to, back + got, size - got, 0)));
    }
    SSI_TRUE(guest::Holds(back, size, seed));
  }
}

void Pairs() {
  int ends[2];
  SSI_OK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends));
  SSI_EQ(fcntl(ends[0], F_GETFD), FD_CLOEXEC);
  Transfer(ends[0], ends[1], 1);
  Transfer(ends[1], ends[0], 2);
  // The plain calls work on sockets as well.
  SSI_EQ(write(ends[0], "plain", 5), 5);
  int queued = 0;
  SSI_OK(ioctl(ends[1], FIONREAD, &queued));
  SSI_EQ(queued, 5);
  SSI_EQ(recv(ends[1], back, 5, MSG_PEEK), 5);
  SSI_EQ(read(ends[1], back, 100), 5);
  SSI_FAILS(recv(ends[1], back, 1, MSG_DONTWAIT), EAGAIN);
  SSI_OK(shutdown(ends[0], SHUT_WR));
  SSI_EQ(read(ends[1], back, 1), 0);
  ucred peer{};
  socklen_t size = sizeof peer;
  SSI_OK(getsockopt(ends[0], SOL_SOCKET, SO_PEERCRED, &peer, &size));
  SSI_EQ(peer.pid, getpid());
  SSI_EQ(peer.uid, getuid());
  SSI_OK(close(ends[0]));
  SSI_FAILS(send(ends[1], "x", 1, MSG_NOSIGNAL), EPIPE);
  SSI_OK(close(ends[1]));
}

void Datagrams() {
  int ends[2];
  SSI_OK(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends));
  guest::Fill(bytes, 90'000, 3);
  SSI_EQ(send(ends[0], bytes, 90'000, 0), 90'000);  // in one piece
  SSI_EQ(send(ends[0], bytes, 10, 0), 10);
  SSI_EQ(recv(ends[1], back, 5, MSG_PEEK | MSG_TRUNC), 90'000);
  SSI_EQ(recv(ends[1], back, sizeof back, 0), 90'000);
  SSI_TRUE(guest::Holds(back, 90'000, 3));
  SSI_EQ(recv(ends[1], back, 3, 0), 3);
  SSI_FAILS(recv(ends[1], back, 3, MSG_DONTWAIT), EAGAIN);
  // Where root has room for a large one, it is sent whole or not at all.
  static unsigned char large[1'100'000];
  const int room = 4 << 20;
  if (setsockopt(ends[0], SOL_SOCKET, SO_SNDBUFFORCE, &room, sizeof room) ==
          0 &&
      write(ends[0], large, sizeof large) >= 0) {
    SSI_EQ(recv(ends[1], back, 1, MSG_TRUNC), sizeof large);
  }
  SSI_FAILS(recv(ends[1], back, 3, MSG_DONTWAIT), EAGAIN);
  for (const int each : ends) {
    SSI_OK(close(each));
  }
}

// What cannot be received is still there.
void Nowhere() {
  constexpr std::size_t kPage = 4096;
  auto* page = static_cast<char*>(
      mmap(nullptr, 2 * kPage, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  SSI_TRUE(page != MAP_FAILED);
  SSI_OK(mprotect(page, kPage, PROT_READ | PROT_WRITE));
  int ends[2];
  SSI_OK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
  SSI_EQ(send(ends[0], "here", 4, 0), 4);
  SSI_FAILS(recv(ends[1], page + kPage, 4, 0), EFAULT);
  SSI_FAILS(read(ends[1], page + kPage, 4), EFAULT);
  iovec part{page + kPage, 4};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  SSI_FAILS(recvmsg(ends[1], &message, 0), EFAULT);
  SSI_EQ(recv(ends[1], page, 10, 0), 4);
  SSI_EQ(memcmp(page, "here", 4), 0);
  for (const int each : ends) {
    SSI_OK(close(each));
  }
  SSI_OK(munmap(page, 2 * kPage));
}

// One client and one server by `name`, of `size` bytes.
void Connect(const sockaddr_un& name, socklen_t size) {
  const auto* address = reinterpret_cast<const sockaddr*>(&name);
  const int listener = SSI_OK(socket(AF_UNIX, SOCK_STREAM, 0));
  SSI_OK(bind(listener, address, size));
  SSI_OK(listen(listener, 5));
  const int client = SSI_OK(socket(AF_UNIX, SOCK_STREAM, 0));
  SSI_OK(connect(client, address, size));
  guest::Compute(2);
  pollfd ready{listener, POLLIN, 0};
  SSI_EQ(poll(&ready, 1, 1000), 1);
  sockaddr_un nobody{};
  socklen_t got_size = sizeof nobody;
  const int server =
      SSI_OK(accept4(listener, reinterpret_cast<sockaddr*>(&nobody), &got_size,
                     SOCK_CLOEXEC | SOCK_NONBLOCK));
  SSI_EQ(got_size, sizeof nobody.sun_family);
  SSI_EQ(fcntl(server, F_GETFL) & O_NONBLOCK, O_NONBLOCK);
  SSI_OK(fcntl(server, F_SETFL, 0));
  sockaddr_un got{};
  got_size = sizeof got;
  SSI_OK(getpeername(client, reinterpret_cast<sockaddr*>(&got), &got_size));
  SSI_EQ(memcmp(got.sun_path, name.sun_path, size - sizeof got.sun_family), 0);
  Transfer(client, server, 4);
  SSI_OK(close(listener));
  Transfer(server, client, 5);
  for (const int each : {client, server}) {
    SSI_OK(close(each));
  }
}

void Named() {
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  strcpy(name.sun_path, "socket");
  Connect(name, sizeof name);
  struct stat file {};
  SSI_OK(stat("socket", &file));
  SSI_TRUE(S_ISSOCK(file.st_mode));
  const int late = SSI_OK(socket(AF_UNIX, SOCK_STREAM, 0));
  const auto* address = reinterpret_cast<const sockaddr*>(&name);
  SSI_FAILS(connect(late, address, sizeof name), ECONNREFUSED);
  SSI_OK(unlink("socket"));
  SSI_FAILS(connect(late, address, sizeof name), ENOENT);
  SSI_OK(close(late));
}

void Abstract() {
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  const int length = snprintf(name.sun_path + 1, sizeof name.sun_path - 1,
                              "ssi-guest-%d", getpid());
  Connect(name, static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1) +
                    static_cast<socklen_t>(length));
}

}  // namespace

int main(int argc, char** argv) {
  return guest::RunInDirectory(guest::Seconds(argc, argv),
                               {{"pairs", Pairs},
                                {"datagrams", Datagrams},
                                {"nowhere", Nowhere},
                                {"named", Named},
                                {"abstract", Abstract}});
}
