#include <fcntl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "base/busy_poll.h"
#include "base/fd_reserve.h"
#include "base/files.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "base/unix_socket.h"

namespace ssi {
namespace {

TEST_CASE("UniqueFd closes once and moves", "[base]") {
  auto fd = MakeMemFd("test");
  REQUIRE(fd);
  int number = fd->get();
  UniqueFd moved = std::move(*fd);
  CHECK_FALSE(fd->valid());
  CHECK(::fcntl(number, F_GETFD) == FD_CLOEXEC);
  moved.Reset();
  CHECK(::fcntl(number, F_GETFD) == -1);
}

TEST_CASE("sizes are read and written for people", "[base]") {
  CHECK(ParseSize("512") == 512U);
  CHECK(ParseSize("2k") == 2048U);
  CHECK(ParseSize("1G") == 1U << 30);
  for (const char* text : {"1.5G", "1.5GB", "1536mb", "1.50 GiB"}) {
    CHECK(ParseSize(text) == 3U << 29);
  }
  CHECK(ParseSize("0.0001K") == 1U);
  for (const char* text :
       {"1.5", "1,5G", "1.2.3G", ".G", "-1G", "4GG", "4iB"}) {
    CHECK_FALSE(ParseSize(text));
  }
  CHECK_FALSE(ParseSize(""));
  CHECK_FALSE(ParseSize("K"));
  CHECK_FALSE(ParseSize("12x"));
  CHECK_FALSE(ParseSize("99999999999999999999"));
  CHECK_FALSE(ParseSize("17179869184G"));  // 2^64: does not fit
  CHECK(FormatSize(1536) == "1.5 KiB");
}

TEST_CASE("each byte that is no UTF-8 becomes a question mark", "[base]") {
  // The first and last characters of each length, and those beside surrogates.
  const std::string good =
      "\x01\x7F \xC2\x80\xDF\xBF \xE0\xA0\x80\xEF\xBF\xBF "
      "\xED\x9F\xBF\xEE\x80\x80 \xF0\x90\x80\x80\xF4\x8F\xBF\xBF";
  CHECK(ValidUtf8(good) == good);
  const std::vector<std::pair<std::string, std::string>> bad = {
      {"x\xC3", "x?"},  // cut
      {"x\xE2\x82", "x??"},
      {"x\xF0\x9F\x98", "x???"},
      {"\xE2\x82x", "??x"},
      {"\xC1\xBF", "??"},  // longer than it has to be
      {"\xE0\x9F\xBF", "???"},
      {"\xF0\x8F\xBF\xBF", "????"},
      {"\xED\xA0\x80", "???"},  // surrogates
      {"\xED\xBF\xBF", "???"},
      {"\xF4\x90\x80\x80", "????"},  // above U+10FFFF
      {"\xF5\x80\x80\x80", "????"},
  };
  for (const auto& [text, valid] : bad) {
    CHECK(ValidUtf8(text) == valid);
  }
}

TEST_CASE("a failed system call says what the caller can do", "[base]") {
  CHECK(SystemError(ESRCH, "x").code == ErrorCode::kGone);
  CHECK(SystemError(EPERM, "x").code == ErrorCode::kDenied);
  CHECK(SystemError(EIO, "x").message == "x: Input/output error");
  CHECK(ErrnoName(EINVAL) == "EINVAL");
}

TEST_CASE("a peer's last message arrives although it left data unread",
          "[base]") {
  auto pair = MakeSocketPair(SOCK_SEQPACKET);
  REQUIRE(pair);
  const std::array<std::byte, 3> last = {};
  REQUIRE(SendWithFds(pair->first.get(), last, {}));  // never read
  REQUIRE(SendWithFds(pair->second.get(), last, {}));
  pair->second.Reset();
  auto heard = ReceiveWithFds(pair->first.get(), 100);
  REQUIRE(heard);
  CHECK(heard->data.size() == last.size());
  auto end = ReceiveWithFds(pair->first.get(), 100);
  REQUIRE(end);
  CHECK(end->data.empty());
}

TEST_CASE("a peer may exit while its last message is being read", "[base]") {
  constexpr int kRounds = 5000;
  int heard = 0;
  for (int i = 0; i < kRounds; ++i) {
    auto pair = MakeSocketPair(SOCK_SEQPACKET);
    REQUIRE(pair);
    const std::array<std::byte, 3> last = {};
    REQUIRE(SendWithFds(pair->first.get(), last, {}));  // never read
    std::thread peer([&] {
      (void)SendWithFds(pair->second.get(), last, {});
      pair->second.Reset();
    });
    auto message = ReceiveWithFds(pair->first.get(), 100);
    peer.join();
    heard += message && message->data.size() == last.size() ? 1 : 0;
  }
  CHECK(heard == kRounds);
}

TEST_CASE("descriptors travel over a socket", "[base]") {
  auto pair = MakeSocketPair(SOCK_SEQPACKET);
  REQUIRE(pair);
  auto file = MakeMemFd("sent");
  REQUIRE(file);
  REQUIRE(::ftruncate(file->get(), 77) == 0);
  std::array<std::byte, 3> data{};
  std::array fds{file->get()};
  REQUIRE(SendWithFds(pair->first.get(), data, fds));
  auto got = ReceiveWithFds(pair->second.get(), 100);
  REQUIRE(got);
  CHECK(got->data.size() == 3);
  REQUIRE(got->fds.size() == 1);
  CHECK(::lseek(got->fds[0].get(), 0, SEEK_END) == 77);
}

TEST_CASE("a timer that is destroyed when it was due already does nothing",
          "[base]") {
  Loop loop;
  Timer first(loop);
  auto second = std::make_unique<Timer>(loop);
  bool fired = false;
  first.Start(std::chrono::nanoseconds(0), [&second] { second.reset(); });
  second->Start(std::chrono::nanoseconds(0), [&fired] { fired = true; });
  loop.run();
  CHECK_FALSE(fired);
}

TEST_CASE("a deferred callback does not run after its owner is gone",
          "[base]") {
  Loop loop;
  auto later = std::make_unique<Later>(loop);
  std::string order;
  later->Call([&] { order += "a"; });
  later->Call([&] {
    order += "b";
    later.reset();
  });
  later->Call([&] { order += "c"; });
  CHECK(order.empty());
  loop.run();
  CHECK(order == "ab");
}

// In a process of its own: the reserve is one for each, and so is the limit.
// Its status is the number of the step that went wrong.
int UseReserve() {
  std::vector<UniqueFd> all;
  auto take_all = [&all] {
    int fd = -1;
    while ((fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0) {
      all.emplace_back(fd);
    }
  };
  rlimit few{};
  ::getrlimit(RLIMIT_NOFILE, &few);
  few.rlim_cur = 64;
  ::setrlimit(RLIMIT_NOFILE, &few);
  take_all();
  if (OpenShortLived("/dev/null", O_RDONLY)) {
    return 1;  // there is none yet
  }
  all.resize(all.size() / 2);
  ReserveSpareFds();
  for (int round = 0; round < 3; ++round) {
    take_all();
    auto one = OpenShortLived("/dev/null", O_RDONLY);
    auto other = OpenShortLived("/dev/zero", O_RDONLY);
    if (!one || !other) {
      return 2;
    }
    // Where there is room again the next one fills the reserve.
    all.resize(all.size() - 8);
    if (!OpenShortLived("/dev/null", O_RDONLY)) {
      return 3;
    }
  }
  auto missing = OpenShortLived("/no/such/file", O_RDONLY);
  return !missing && missing.error().sys_errno == ENOENT ? 0 : 4;
}

TEST_CASE("a few descriptors are kept for when there are no others", "[base]") {
  pid_t child = ::fork();
  if (child == 0) {
    ::_exit(UseReserve());
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

TEST_CASE("busy polling is used if the previous waits were short", "[base]") {
  using std::chrono::microseconds;
  BusyPoll polling;
  Nanos now(0);
  auto wait = [&](microseconds time) {
    polling.Begin(now);
    bool polled = polling.ShouldPoll(now);
    now += time;
    polling.End(now);
    return polled;
  };
  CHECK_FALSE(polling.ShouldPoll(now));
  CHECK_FALSE(wait(microseconds(30)));
  CHECK_FALSE(wait(microseconds(30)));
  CHECK(wait(microseconds(30)));
  CHECK_FALSE(polling.ShouldPoll(now));  // nothing is awaited

  polling.Begin(now);
  CHECK(polling.ShouldPoll(now + BusyPoll::kLongest - Nanos(1)));
  CHECK_FALSE(polling.ShouldPoll(now + BusyPoll::kLongest));
  now += microseconds(500);
  polling.End(now);
  CHECK_FALSE(wait(microseconds(30)));
  CHECK_FALSE(wait(microseconds(30)));
  CHECK(wait(microseconds(30)));

  polling.End(now + microseconds(500));  // of nothing
  CHECK(wait(microseconds(30)));
}

TEST_CASE("a busy-polling loop still serves other events", "[base]") {
  Loop loop;
  for (int i = 0; i < 2; ++i) {
    loop.Expect();
    loop.EventArrived();
  }
  loop.Expect();
  std::string order;
  Later later(loop);
  Timer timer(loop);
  later.Call([&] { order += "a"; });
  timer.Start(BusyPoll::kLongest * 2, [&] {
    order += "b";
    loop.stop();
  });
  const Loop::Work work(loop);
  loop.RunWithBusyPoll();
  CHECK(order == "ab");
}

TEST_CASE("a write to a full disk names its file", "[base]") {
  const auto full = Open("/dev/full", O_WRONLY);
  REQUIRE(full);
  const Status written = WriteAll(full->get(), "x", 1);
  REQUIRE_FALSE(written);
  CHECK(written.error().message == "write /dev/full: No space left on device");
}

TEST_CASE("a read watch fires for data and may end itself", "[base]") {
  Loop loop;
  auto pair = MakeSocketPair(SOCK_STREAM);
  REQUIRE(pair);
  int fired = 0;
  std::unique_ptr<ReadWatch> watch;
  watch = std::make_unique<ReadWatch>(loop, pair->first.get(), [&] {
    char byte = 0;
    REQUIRE(::read(pair->first.get(), &byte, 1) == 1);
    if (++fired == 2) {
      watch.reset();
    }
  });
  REQUIRE(::write(pair->second.get(), "abc", 3) == 3);
  loop.run();
  CHECK(fired == 2);
}

// GCC 16.2 fails this without -fno-range-for-ext-temps.
TEST_CASE("a loop destroys no temporary that it has not made", "[base]") {
  static int alive = 0;
  struct Counted {
    Counted() { ++alive; }
    ~Counted() { --alive; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
    bool value = true;
  };
  const bool makes_one = GENERATE(false, true);
  const auto list_of = [](bool value) {
    return std::array{value};
  };
  for (const bool value : list_of(makes_one && Counted().value)) {
    CHECK(value == makes_one);
  }
  CHECK(alive == 0);
}

}  // namespace
}  // namespace ssi
