// sendmsg, recvmsg and their arrays against the kernel.
#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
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

struct Message {
  explicit Message(std::span<iovec> parts) {
    header.msg_iov = parts.data();
    header.msg_iovlen = parts.size();
  }
  template <typename T>
  void Control(int type, const T& value) {
    header.msg_control = control.data();
    header.msg_controllen = CMSG_SPACE(sizeof value);
    cmsghdr* first = CMSG_FIRSTHDR(&header);
    first->cmsg_level = SOL_SOCKET;
    first->cmsg_type = type;
    first->cmsg_len = CMSG_LEN(sizeof value);
    std::memcpy(CMSG_DATA(first), &value, sizeof value);
  }
  void Room(std::size_t size = 256) {
    header.msg_control = control.data();
    header.msg_controllen = size;
  }
  template <typename T>
  T Received(int type) {
    T value{};
    for (cmsghdr* at = CMSG_FIRSTHDR(&header); at != nullptr;
         at = CMSG_NXTHDR(&header, at)) {
      if (at->cmsg_type == type) {
        std::memcpy(&value, CMSG_DATA(at), sizeof value);
      }
    }
    return value;
  }
  msghdr header{};
  alignas(cmsghdr) std::array<std::byte, 256> control{};
};

TEST_CASE("descriptors and credentials go with a message", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_STREAM);
  int on = 1;
  REQUIRE(::setsockopt(pair.other.get(), SOL_SOCKET, SO_PASSCRED, &on, 4) == 0);
  char text[] = "onetwo";
  std::array<iovec, 3> out{{{text, 3}, {nullptr, 0}, {text + 3, 3}}};
  Message sent(out);
  sent.Control(SCM_RIGHTS, pair.one.get());
  CHECK(call(SYS_sendmsg, pair.one.get(), &sent.header, 0) == 6);
  std::array<char, 10> in{};
  std::array<iovec, 2> into{{{in.data(), 2}, {in.data() + 4, 6}}};
  Message got(into);
  got.Room();
  CHECK(call(SYS_recvmsg, pair.other.get(), &got.header, MSG_CMSG_CLOEXEC) ==
        6);
  CHECK(std::memcmp(in.data(), "on\0\0etwo\0", 10) == 0);
  CHECK(got.header.msg_flags == MSG_CMSG_CLOEXEC);
  auto credentials = got.Received<ucred>(SCM_CREDENTIALS);
  CHECK(credentials.pid == ::getpid());
  UniqueFd fd(got.Received<int>(SCM_RIGHTS));
  CHECK(::fcntl(fd.get(), F_GETFD) == FD_CLOEXEC);
  CHECK(::write(fd.get(), "x", 1) == 1);
  CHECK(::read(pair.other.get(), in.data(), 10) == 1);
}

TEST_CASE("control data without enough room is cut", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_DGRAM);
  char text[] = "text";
  std::array<iovec, 1> part{{{text, 4}}};
  Message sent(part);
  sent.Control(SCM_RIGHTS, std::array<int, 2>{0, 1});
  for (std::size_t room : {std::size_t{0}, std::size_t{8}, CMSG_LEN(4)}) {
    CHECK(call(SYS_sendmsg, pair.one.get(), &sent.header, 0) == 4);
    iovec short_part{text, 2};
    Message got({&short_part, 1});
    got.Room(room);
    CHECK(call(SYS_recvmsg, pair.other.get(), &got.header, 0) == 2);
    CHECK(got.header.msg_flags == (MSG_CTRUNC | MSG_TRUNC));
    if (room == CMSG_LEN(4)) {
      CHECK(::close(got.Received<int>(SCM_RIGHTS)) == 0);
    }
  }
  // Descriptors that the guest cannot learn of are closed.
  CHECK(call(SYS_sendmsg, pair.one.get(), &sent.header, 0) == 4);
  EdgePage edge;
  Message got(part);
  got.header.msg_control = edge.Bad();
  got.header.msg_controllen = 100;
  CHECK(call(SYS_recvmsg, pair.other.get(), &got.header, 0) == -EFAULT);
  REQUIRE(call.undo.close.size() == 2);
  CHECK(::close(call.undo.close[0]) == 0);
  CHECK(::close(call.undo.close[1]) == 0);
}

TEST_CASE("message addresses", "[round]") {
  RoundTrip call;
  TempDir dir;
  UniqueFd receiver(::socket(AF_UNIX, SOCK_DGRAM, 0));
  UniqueFd sender(::socket(AF_UNIX, SOCK_DGRAM, 0));
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  (dir / "r").copy(name.sun_path, sizeof name.sun_path - 1);
  REQUIRE(call(SYS_bind, receiver.get(), &name, sizeof name) == 0);
  sockaddr_un own = name;
  (dir / "s").copy(own.sun_path, sizeof own.sun_path - 1);
  REQUIRE(call(SYS_bind, sender.get(), &own, sizeof own) == 0);
  char text[] = "text";
  std::array<iovec, 1> part{{{text, 4}}};
  Message sent(part);
  sent.header.msg_name = &name;
  sent.header.msg_namelen = sizeof name;
  CHECK(call(SYS_sendmsg, sender.get(), &sent.header, 0) == 4);
  sockaddr_un from{};
  Message got(part);
  got.header.msg_name = &from;
  got.header.msg_namelen = sizeof from;
  CHECK(call(SYS_recvmsg, receiver.get(), &got.header, 0) == 4);
  CHECK(std::string(from.sun_path) == own.sun_path);
  CHECK(got.header.msg_namelen == 2 + std::strlen(own.sun_path) + 1);
}

TEST_CASE("more than a window in one message", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_STREAM);
  std::vector<unsigned char> out = SomeBytes(2 * kMaxCallData);
  std::vector<unsigned char> in(out.size());
  std::array<iovec, 2> parts{
      {{out.data(), 1000}, {out.data() + 1000, out.size() - 1000}}};
  Message sent(parts);
  RoundTrip sends;
  std::int64_t result = 0;
  std::thread sender(
      [&] { result = sends(SYS_sendmsg, pair.one.get(), &sent.header, 0); });
  std::array<iovec, 2> into{
      {{in.data(), in.size() - 77}, {in.data() + in.size() - 77, 77}}};
  Message got(into);
  CHECK(call(SYS_recvmsg, pair.other.get(), &got.header, MSG_WAITALL) ==
        static_cast<std::int64_t>(in.size()));
  sender.join();
  CHECK(result == static_cast<std::int64_t>(out.size()));
  CHECK(sends.pieces == 3);
  CHECK((in == out));
}

// `count` messages of `size` bytes, each with a byte of its own.
struct Batch {
  Batch(std::size_t count, std::size_t size)
      : bytes(count * size), parts(count), all(count) {
    for (std::size_t i = 0; i < count; ++i) {
      std::memset(bytes.data() + i * size, static_cast<int>(i + 1), size);
      parts[i] = {bytes.data() + i * size, size};
      all[i].msg_hdr.msg_iov = &parts[i];
      all[i].msg_hdr.msg_iovlen = 1;
    }
  }
  std::vector<unsigned char> bytes;
  std::vector<iovec> parts;
  std::vector<mmsghdr> all;
};

TEST_CASE("several messages in one call", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_DGRAM);
  Batch out(5, 100);
  out.parts[3].iov_len = 7;
  CHECK(call(SYS_sendmmsg, pair.one.get(), out.all.data(), 5, 0) == 5);
  CHECK(out.all[0].msg_len == 100);
  CHECK(out.all[3].msg_len == 7);
  Batch in(8, 200);
  CHECK(call(SYS_recvmmsg, pair.other.get(), in.all.data(), 8, MSG_WAITFORONE,
             0) == 5);
  CHECK(call.pieces == 1);
  for (std::size_t i = 0; i < 5; ++i) {
    std::size_t size = i == 3 ? 7 : 100;
    CHECK(in.all[i].msg_len == size);
    const auto* at = static_cast<unsigned char*>(in.parts[i].iov_base);
    CHECK(at[0] == i + 1);
    CHECK(at[size - 1] == i + 1);
    CHECK(at[size] == i + 1);  // of `in` itself: untouched
  }
  CHECK(in.all[5].msg_len == 0);
  CHECK(call(SYS_recvmmsg, pair.other.get(), in.all.data(), 8, MSG_DONTWAIT,
             0) == -EAGAIN);
}

TEST_CASE("more messages than a window has room for", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_STREAM);
  std::thread reader([&] {
    std::vector<unsigned char> rest(100'000);
    while (::read(pair.other.get(), rest.data(), rest.size()) > 0) {
    }
  });
  Batch out(30, 100'000);
  CHECK(call(SYS_sendmmsg, pair.one.get(), out.all.data(), 30, 0) == 30);
  CHECK(call.pieces > 2);
  CHECK(out.all[29].msg_len == 100'000);
  pair.one.Reset();
  reader.join();
}

TEST_CASE("sendmmsg says how much it sent of a large message", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_STREAM);
  std::size_t got = 0;
  std::thread reader([&] {
    std::vector<unsigned char> some(100'000);
    ssize_t size = 0;
    while ((size = ::read(pair.other.get(), some.data(), some.size())) > 0) {
      got += static_cast<std::size_t>(size);
    }
  });
  Batch out(2, 2'000'000);
  CHECK(call(SYS_sendmmsg, pair.one.get(), out.all.data(), 2, 0) == 1);
  pair.one.Reset();
  reader.join();
  CHECK(got > 1'000'000);
  CHECK(out.all[0].msg_len == got);
  CHECK(out.all[1].msg_len == 0);
}

TEST_CASE("recvmmsg waits for all, or until its time is up", "[round]") {
  RoundTrip call;
  SocketPair pair(SOCK_DGRAM);
  std::thread sender([&] {
    for (int i = 0; i < 3; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      (void)::write(pair.one.get(), "x", 1);
    }
  });
  Batch in(3, 10);
  CHECK(call(SYS_recvmmsg, pair.other.get(), in.all.data(), 3, 0, 0) == 3);
  sender.join();
  CHECK(::write(pair.one.get(), "y", 1) == 1);
  timespec limit{0, 1};
  CHECK(call(SYS_recvmmsg, pair.other.get(), in.all.data(), 3, 0, &limit) == 1);
  CHECK(limit.tv_nsec == 0);
}

TEST_CASE("a netlink socket", "[round]") {
  RoundTrip call;
  UniqueFd fd(
      static_cast<int>(call(SYS_socket, AF_NETLINK, SOCK_RAW, NETLINK_ROUTE)));
  REQUIRE(fd.get() >= 0);
  struct {
    nlmsghdr header;
    rtgenmsg body;
  } ask{{sizeof ask, RTM_GETLINK, NLM_F_REQUEST | NLM_F_DUMP, 1, 0},
        {AF_UNSPEC}};
  iovec part{&ask, sizeof ask};
  sockaddr_nl kernel{};
  kernel.nl_family = AF_NETLINK;
  Message sent({&part, 1});
  sent.header.msg_name = &kernel;
  sent.header.msg_namelen = sizeof kernel;
  CHECK(call(SYS_sendmsg, fd.get(), &sent.header, 0) == sizeof ask);
  // How much there is; then all of it.
  Message size({});
  std::int64_t length =
      call(SYS_recvmsg, fd.get(), &size.header, MSG_PEEK | MSG_TRUNC);
  REQUIRE(length > static_cast<std::int64_t>(sizeof(nlmsghdr)));
  CHECK(size.header.msg_flags == MSG_TRUNC);
  std::vector<std::byte> answer(static_cast<std::size_t>(length));
  part = {answer.data(), answer.size()};
  Message got({&part, 1});
  CHECK(call(SYS_recvmsg, fd.get(), &got.header, 0) == length);
  nlmsghdr first{};
  std::memcpy(&first, answer.data(), sizeof first);
  CHECK(first.nlmsg_type == RTM_NEWLINK);
}

TEST_CASE("bad messages fail as natively", "[round]") {
  EdgePage edge;
  SocketPair pair(SOCK_DGRAM);
  UniqueFd file = MakeMemFd("no socket").value();
  char text[] = "text";
  iovec good{text, 4};
  std::vector<iovec> many(1025, iovec{text, 0});
  std::vector<msghdr> messages(1, msghdr{});
  auto add = [&](auto change) {
    msghdr message{};
    message.msg_iov = &good;
    message.msg_iovlen = 1;
    change(message);
    messages.push_back(message);
  };
  std::array<iovec, 2> half{{good, {edge.Bad(), 10}}};
  std::array<iovec, 2> negative{{good, {text, ~std::size_t{0}}}};
  std::array<iovec, 2> outside{
      {good, {reinterpret_cast<void*>(std::uintptr_t{1} << 63), 10}}};
  for (auto* vectors : {&half, &negative, &outside}) {
    add([&](msghdr& m) { m.msg_iov = vectors->data(), m.msg_iovlen = 2; });
  }
  add([&](msghdr& m) { m.msg_iov = many.data(), m.msg_iovlen = 1025; });
  add([&](msghdr& m) { m.msg_iov = reinterpret_cast<iovec*>(edge.Bad()); });
  add([&](msghdr& m) { m.msg_name = text, m.msg_namelen = 0xffffffff; });
  add([&](msghdr& m) { m.msg_name = edge.Bad(), m.msg_namelen = 10; });
  add([&](msghdr& m) { m.msg_control = edge.Bad(), m.msg_controllen = 100; });
  add([&](msghdr& m) { m.msg_control = text, m.msg_controllen = 1UL << 32; });
  add([&](msghdr& m) { m.msg_control = text, m.msg_controllen = 1 << 20; });
  add([&](msghdr& m) { m.msg_controllen = 100; });
  RoundTrip call;
  for (int fd : {pair.one.get(), file.get(), 999}) {
    for (std::size_t i = 0; i < messages.size(); ++i) {
      msghdr& message = messages[i];
      INFO("message " << i << " fd " << fd);
      std::int64_t native = RawCall(SYS_sendmsg, {Word(fd), Word(&message), 0});
      CHECK(call(SYS_sendmsg, fd, &message, 0) == native);
      mmsghdr one{message, 0};
      CHECK(call(SYS_sendmmsg, fd, &one, 1, 0) == (native < 0 ? native : 1));
      if (fd != pair.one.get()) {
        CHECK(call(SYS_recvmsg, fd, &message, MSG_DONTWAIT) ==
              RawCall(SYS_recvmsg, {Word(fd), Word(&message), MSG_DONTWAIT}));
      }
    }
    for (auto* bad : {edge.Bad(), static_cast<std::byte*>(nullptr)}) {
      for (int nr : {SYS_sendmsg, SYS_recvmsg}) {
        CHECK(call(nr, fd, bad, 0) == RawCall(nr, {Word(fd), Word(bad), 0}));
      }
      for (int nr : {SYS_sendmmsg, SYS_recvmmsg}) {
        for (int count : {0, 1}) {
          CHECK(call(nr, fd, bad, count, 0, 0) ==
                RawCall(nr, {Word(fd), Word(bad), Word(count), 0, 0}));
        }
      }
    }
  }
}

}  // namespace
}  // namespace ssi::supervisor
