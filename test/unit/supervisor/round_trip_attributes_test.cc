// Extended attributes, data that moves between descriptors, and what watches
// files, against the kernel.
#include <fcntl.h>
#include <linux/fanotify.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <net/if.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cstring>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/skipped.h"
#include "unit/supervisor/round_trip.h"

namespace ssi::supervisor {
namespace {

constexpr int kSetxattrat = 463;
constexpr int kGetxattrat = 464;
constexpr int kListxattrat = 465;
constexpr int kRemovexattrat = 466;

struct XattrArgs {
  std::uint64_t value;
  std::uint32_t size;
  std::uint32_t flags;
};

struct Attributed {
  Attributed() {
    std::string path = dir / "file";
    fd = Open(path, O_RDWR | O_CREAT, 0600).value();
    works = ::fsetxattr(fd.get(), "user.one", "first", 5, 0) == 0;
    if (!works) {
      test::MarkSkipped("no user attributes on this file system: not tested");
    }
  }
  TempDir dir;
  UniqueFd fd;
  bool works = false;
};

TEST_CASE("attributes are set, read, listed and removed", "[round]") {
  Attributed file;
  if (!file.works) {
    return;
  }
  RoundTrip call;
  std::string path = file.dir / "file";
  std::vector<char> value(300, 'v');
  CHECK(call(SYS_setxattr, path.c_str(), "user.two", value.data(), 300,
             XATTR_CREATE) == 0);
  CHECK(call(SYS_lsetxattr, path.c_str(), "user.two", value.data(), 300,
             XATTR_CREATE) == -EEXIST);
  CHECK(call(SYS_fsetxattr, file.fd.get(), "user.empty", 0, 0, 0) == 0);
  std::vector<char> got(400, '#');
  for (std::int64_t size : {400, 300, 0}) {
    CHECK(call(SYS_getxattr, path.c_str(), "user.two", got.data(), size) ==
          300);
  }
  std::string written(300, 'v');
  written.push_back('#');
  CHECK(std::string(got.data(), 301) == written);
  CHECK(call(SYS_lgetxattr, path.c_str(), "user.two", got.data(), 299) ==
        -ERANGE);
  CHECK(call(SYS_fgetxattr, file.fd.get(), "user.empty", got.data(), 9) == 0);
  // More room than any attribute can have.
  std::vector<char> most(200000);
  CHECK(call(SYS_getxattr, path.c_str(), "user.two", most.data(),
             most.size()) == 300);
  for (int nr : {SYS_listxattr, SYS_llistxattr}) {
    std::int64_t listed = call(nr, path.c_str(), got.data(), got.size());
    CHECK(listed == ::listxattr(path.c_str(), most.data(), most.size()));
    REQUIRE(listed > 0);
    CHECK(std::memcmp(got.data(), most.data(),
                      static_cast<std::size_t>(listed)) == 0);
  }
  CHECK(call(SYS_flistxattr, file.fd.get(), 0, 0) > 20);
  CHECK(call(SYS_removexattr, path.c_str(), "user.two") == 0);
  CHECK(call(SYS_lremovexattr, path.c_str(), "user.two") == -ENODATA);
  CHECK(call(SYS_fremovexattr, file.fd.get(), "user.empty") == 0);
}

TEST_CASE("home rejects invalid attribute names and values", "[round]") {
  Attributed file;
  RoundTrip call;
  std::string path = file.dir / "file";
  std::string name255 = "user." + std::string(250, 'n');
  std::string name256 = name255 + "n";
  std::vector<char> large(70000, 'x');
  for (const char* name : {name255.c_str(), name256.c_str(), "", "none.x",
                           static_cast<const char*>(nullptr)}) {
    for (std::size_t size : {std::size_t{0}, std::size_t{4}, std::size_t{65537},
                             ~std::size_t{0}}) {
      for (std::uint64_t value : {Word(large.data()), std::uint64_t{0}}) {
        CallArgs args{Word(path.c_str()), Word(name), value, size, 8};
        INFO(size);
        CHECK(call.Call(SYS_setxattr, args) == RawCall(SYS_setxattr, args));
        args[4] = XATTR_REPLACE;
        CHECK(call.Call(SYS_setxattr, args) == RawCall(SYS_setxattr, args));
        CHECK(call.Call(SYS_getxattr, args) == RawCall(SYS_getxattr, args));
      }
    }
  }
}

TEST_CASE("setxattrat and its kind have the value behind a struct", "[round]") {
  Attributed file;
  if (!file.works) {
    return;
  }
  if (RawCall(kListxattrat, {Word(file.fd.get()), Word(""), AT_EMPTY_PATH}) ==
      -ENOSYS) {
    test::MarkSkipped("this kernel has no setxattrat: not tested");
    return;
  }
  RoundTrip call;
  std::array<char, 10> value{"new value"};
  XattrArgs set{Word(value.data()), 9, XATTR_CREATE};
  CHECK(call(kSetxattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at", &set,
             sizeof set) == 0);
  CHECK(call(kSetxattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at", &set,
             sizeof set) == -EEXIST);
  std::array<char, 20> got{};
  got.fill('#');
  XattrArgs get{Word(got.data()), 15, 0};
  CHECK(call(kGetxattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at", &get,
             sizeof get) == 9);
  CHECK(std::string(got.data(), 10) == "new value#");
  CHECK(get.value == Word(got.data()));
  get.size = 0;
  CHECK(call(kGetxattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at", &get,
             sizeof get) == 9);
  get = {Word(got.data()), 1U << 31, 0};  // more room than there can be
  CHECK(call(kGetxattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at", &get,
             sizeof get) == 9);
  EdgePage edge;
  for (std::uint64_t at : {Word(edge.Bad()), std::uint64_t{0},
                           Word(edge.Last(4)), ~std::uint64_t{0}}) {
    for (std::uint32_t size : {0U, 9U, 70000U}) {
      get = {at, size, 0};
      CallArgs args{Word(file.fd.get()), Word(""),   AT_EMPTY_PATH,
                    Word("user.at"),     Word(&get), sizeof get};
      INFO(at << " " << size);
      CHECK(call.Call(kGetxattrat, args) == RawCall(kGetxattrat, args));
      CHECK(call.Call(kSetxattrat, args) == RawCall(kSetxattrat, args));
    }
  }
  std::array<std::byte, 5000> larger{};
  get = {Word(got.data()), 15, 0};
  std::memcpy(larger.data(), &get, sizeof get);
  for (std::uint64_t size : {0U, 15U, 16U, 17U, 4096U, 4097U}) {
    CallArgs args{Word(file.fd.get()), Word(""), AT_EMPTY_PATH, Word("user.at"),
                  Word(larger.data()), size};
    INFO(size);
    CHECK(call.Call(kGetxattrat, args) == RawCall(kGetxattrat, args));
  }
  CHECK(call(kListxattrat, file.fd.get(), "", AT_EMPTY_PATH, got.data(), 3) ==
        -ERANGE);
  CHECK(call(kRemovexattrat, file.fd.get(), "", AT_EMPTY_PATH, "user.at") == 0);
}

TEST_CASE("data moves between descriptors, positions with it", "[round]") {
  RoundTrip call;
  UniqueFd from = MakeMemFd("from").value();
  UniqueFd to = MakeMemFd("to").value();
  std::string text(20000, 'a');
  text.replace(5000, 5, "hello");
  REQUIRE(WriteAll(from.get(), text.data(), text.size()));
  std::int64_t at = 5000;
  CHECK(call(SYS_sendfile, to.get(), from.get(), &at, 5) == 5);
  CHECK(at == 5005);
  CHECK(call(SYS_sendfile, to.get(), from.get(), 0, 5) == 0);  // at its end
  std::array<char, 6> got{};
  CHECK(::pread(to.get(), got.data(), 5, 0) == 5);
  CHECK(std::string(got.data()) == "hello");
  int fds[2] = {-1, -1};
  REQUIRE(::pipe2(fds, O_NONBLOCK | O_CLOEXEC) == 0);
  UniqueFd reader(fds[0]);
  UniqueFd writer(fds[1]);
  at = 5000;
  CHECK(call(SYS_splice, from.get(), &at, writer.get(), 0, 7, 0) == 7);
  CHECK(at == 5007);
  CHECK(call(SYS_splice, reader.get(), &at, to.get(), 0, 7, 0) == -ESPIPE);
  std::int64_t out = 100;
  CHECK(call(SYS_splice, reader.get(), 0, to.get(), &out, 7, 0) == 7);
  CHECK(out == 107);
  CHECK(call(SYS_splice, reader.get(), 0, to.get(), &out, 7,
             SPLICE_F_NONBLOCK) == -EAGAIN);
  EdgePage edge;
  for (std::uint64_t bad : {Word(edge.Bad()), Word(edge.Last(4))}) {
    CallArgs args{Word(to.get()), Word(from.get()), bad, 5};
    CHECK(call.Call(SYS_sendfile, args) == -EFAULT);
  }
  at = 5000;
  out = 0;
  std::int64_t copied =
      call(SYS_copy_file_range, from.get(), &at, to.get(), &out, 5, 0);
  bool same_kind = copied == 5 || copied == -EXDEV || copied == -EINVAL;
  CHECK(same_kind);
  CHECK(at == (copied > 0 ? 5005 : 5000));
}

TEST_CASE("vmsplice, into a pipe and out of one", "[round]") {
  RoundTrip call;
  int fds[2] = {-1, -1};
  REQUIRE(::pipe2(fds, O_CLOEXEC) == 0);
  UniqueFd reader(fds[0]);
  UniqueFd writer(fds[1]);
  std::string text(100000, 'b');
  std::array<iovec, 2> parts{{{text.data(), 4000}, {text.data() + 4000, 500}}};
  text[4000] = 'c';
  CHECK(call(SYS_vmsplice, writer.get(), parts.data(), 2, 0) == 4500);
  std::string got(5000, '#');
  CHECK(::read(reader.get(), got.data(), got.size()) == 4500);
  CHECK(got.substr(0, 4501) == text.substr(0, 4500) + "#");
  // As much as the pipe takes at once, and no waiting for the rest.
  iovec all{text.data(), text.size()};
  CHECK(call(SYS_vmsplice, writer.get(), &all, 1, 0) == 65536);
  CHECK(call(SYS_vmsplice, writer.get(), &all, 1, SPLICE_F_NONBLOCK) ==
        -EAGAIN);
  std::string back(70000, '#');
  parts = {{{back.data(), 10}, {back.data() + 20, 65526}}};
  CHECK(call(SYS_vmsplice, reader.get(), parts.data(), 2, 0) == 65536);
  CHECK(back.substr(0, 22) == "bbbbbbbbbb##########bb");
  CHECK(back.substr(20) == text.substr(10, 65526) + std::string(4454, '#'));
  CHECK(call(SYS_vmsplice, reader.get(), parts.data(), 2, SPLICE_F_NONBLOCK) ==
        -EAGAIN);
  EdgePage edge;
  iovec bad{edge.Bad(), 10};
  for (std::uint64_t count : {0U, 1U, 1025U}) {
    for (int flags : {0, 16}) {
      for (int fd : {writer.get(), reader.get(), 999}) {
        CallArgs args{Word(fd), Word(&bad), count, Word(flags)};
        args[3] |= SPLICE_F_NONBLOCK;
        INFO(count << " " << flags << " " << fd);
        CHECK(call.Call(SYS_vmsplice, args) == RawCall(SYS_vmsplice, args));
      }
    }
  }
}

TEST_CASE("ioctls with more than a struct", "[round]") {
  RoundTrip call;
  UniqueFd socket(::socket(AF_INET, SOCK_DGRAM, 0));
  std::array<ifreq, 40> native{};
  std::array<ifreq, 40> forwarded{};
  ifconf asked{sizeof native, {reinterpret_cast<char*>(native.data())}};
  REQUIRE(::ioctl(socket.get(), SIOCGIFCONF, &asked) == 0);
  ifconf got{sizeof forwarded, {reinterpret_cast<char*>(forwarded.data())}};
  CHECK(call(SYS_ioctl, socket.get(), SIOCGIFCONF, &got) == 0);
  CHECK(got.ifc_len == asked.ifc_len);
  CHECK(got.ifc_req == forwarded.data());
  CHECK(std::memcmp(native.data(), forwarded.data(), sizeof native) == 0);
  got = {0, {nullptr}};  // only how much there is
  CHECK(call(SYS_ioctl, socket.get(), SIOCGIFCONF, &got) == 0);
  CHECK(got.ifc_len == asked.ifc_len);

  Attributed file;
  REQUIRE(::write(file.fd.get(), "text", 4) == 4);
  std::array<std::uint64_t, 4 + 7 * 3> map{};
  map[1] = ~0ULL;  // fm_length
  auto* words = reinterpret_cast<std::uint32_t*>(map.data());
  words[4] = 1;  // FIEMAP_FLAG_SYNC
  for (std::uint32_t count : {3U, 20'000'000U}) {
    words[6] = count;  // more than a call can carry, and than there is
    std::int64_t result = call(SYS_ioctl, file.fd.get(), FS_IOC_FIEMAP, &map);
    if (result == -EOPNOTSUPP) {
      test::MarkSkipped("no extents on this file system: not tested");
      return;
    }
    CHECK(result == 0);
    CHECK(words[5] == 1);
    CHECK(words[6] == count);
    CHECK(map[4 + 2] > 0);  // fe_length
  }
}

TEST_CASE("inotify and fanotify watch home's files", "[round]") {
  TempDir dir;
  RoundTrip call;
  auto fd = static_cast<int>(call(SYS_inotify_init1, IN_NONBLOCK));
  REQUIRE(fd >= 0);
  UniqueFd notes(fd);
  auto watch = call(SYS_inotify_add_watch, fd, dir.path.c_str(), IN_CREATE);
  CHECK(watch == 1);
  UniqueFd made = Open(dir / "made", O_WRONLY | O_CREAT, 0600).value();
  alignas(inotify_event) std::array<char, 200> event{};
  CHECK(call(SYS_read, fd, event.data(), event.size()) == 32);
  CHECK(call(SYS_inotify_rm_watch, fd, watch) == 0);
  CHECK(call(SYS_inotify_rm_watch, fd, watch) == -EINVAL);
  std::int64_t group =
      call(SYS_fanotify_init, FAN_CLASS_NOTIF | FAN_REPORT_FID | FAN_NONBLOCK,
           O_RDONLY);
  if (group < 0) {
    test::MarkSkipped("no fanotify for this user: not tested");
    return;
  }
  UniqueFd marks(static_cast<int>(group));
  CHECK(call(SYS_fanotify_mark, group, FAN_MARK_ADD, FAN_MODIFY, AT_FDCWD,
             (dir / "made").c_str()) == 0);
  REQUIRE(::write(made.get(), "x", 1) == 1);
  CHECK(call(SYS_read, group, event.data(), event.size()) > 24);
  CHECK(call(SYS_fanotify_mark, group, FAN_MARK_FLUSH, 0, AT_FDCWD, 0) == 0);
}

}  // namespace
}  // namespace ssi::supervisor
