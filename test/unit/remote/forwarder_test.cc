// Tests the remote side of a forwarded call, from request to reply.
#include "remote/calls/forwarder.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "process/change.h"
#include "process/kernel.h"
#include "unit/remote/forwarder_rig.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
using supervisor::kMaxCallData;
using supervisor::kReceivingAll;
using supervisor::kRegularFile;
using test::Bytes;
using test::BytesOf;
using test::ForwarderRig;

constexpr std::uint64_t kBuffer = ForwarderRig::kBuffer;
constexpr auto kPiece = static_cast<std::int64_t>(kMaxCallData);

TEST_CASE("a large write goes home in pieces, and gives one result",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 2 * kMaxCallData + 10);
  away.memory->Put(kBuffer + 2 * kMaxCallData, "the end");
  REQUIRE(away.Forward(SYS_write, {1, kBuffer, 2 * kMaxCallData + 10}));
  auto first = away.Next();
  CHECK_FALSE(first.Follows());
  CHECK(first.Request().data.size() == kMaxCallData);
  CHECK(away.sent.empty());  // one after the other
  REQUIRE(away.Reply(first.id, kPiece));
  auto second = away.Next();
  CHECK(second.Follows());
  REQUIRE(away.Reply(second.id, kPiece));
  CHECK(away.results.empty());
  auto third = away.Next();
  auto data = third.Request().data;
  REQUIRE(data.size() == 10);
  CHECK(std::memcmp(data.data(), "the end", 7) == 0);
  SECTION("all of it") {
    REQUIRE(away.Reply(third.id, 10));
    CHECK(away.results == std::vector<std::int64_t>{2 * kPiece + 10});
  }
  SECTION("an error after the first piece is left for the next call") {
    REQUIRE(away.Reply(third.id, -ENOSPC));
    CHECK(away.results == std::vector<std::int64_t>{2 * kPiece});
  }
  CHECK(away.sent.empty());
  CHECK_FALSE(away.forwarder.Outstanding());
}

TEST_CASE("a read continues after a full piece only on a regular file",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, kMaxCallData + 10);
  REQUIRE(away.Forward(SYS_read, {0, kBuffer, kMaxCallData + 10}));
  std::uint8_t flags = GENERATE(std::uint8_t{0}, std::uint8_t{kRegularFile});
  REQUIRE(
      away.Reply(away.Next().id, kPiece, {{1, Bytes(kMaxCallData)}}, flags));
  if (flags == 0) {
    CHECK(away.results == std::vector<std::int64_t>{kPiece});
    CHECK(away.sent.empty());
    return;
  }
  REQUIRE(away.Reply(away.Next().id, 4, {{1, Bytes(4, std::byte{7})}}, flags));
  CHECK(away.results == std::vector<std::int64_t>{kPiece + 4});
  CHECK(away.memory->GetValue<std::uint32_t>(kBuffer + kMaxCallData) ==
        0x07070707);
}

TEST_CASE("a cancelled transfer stops early, except on a regular file",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 2 * kMaxCallData);
  REQUIRE(away.Forward(SYS_write, {1, kBuffer, 2 * kMaxCallData}));
  auto first = away.Next();
  away.forwarder.Cancel();
  auto cancel = away.Next();
  CHECK(cancel.type == proto::session::kCancel);
  CHECK(cancel.id == first.id);
  SECTION("a pipe") {
    REQUIRE(away.Reply(first.id, kPiece));
    CHECK(away.results == std::vector<std::int64_t>{kPiece});
    CHECK(away.sent.empty());
    // By which a move knows that it must go on.
    REQUIRE(away.forwarder.cut());
    CHECK(away.forwarder.cut()->done == kMaxCallData);
  }
  SECTION("a pipe, and the call had not begun") {
    REQUIRE(away.Reply(first.id, kRestartNoIntr));
    CHECK(away.results == std::vector<std::int64_t>{kRestartNoIntr});
    CHECK_FALSE(away.forwarder.cut());
  }
  SECTION("a file that reaches its size limit") {
    REQUIRE(away.Reply(first.id, 10, {}, kRegularFile));
    CHECK(away.results == std::vector<std::int64_t>{10});
    CHECK(away.sent.empty());
    CHECK_FALSE(away.forwarder.cut());
  }
  SECTION("a file, of which the second piece is called off once") {
    REQUIRE(away.Reply(first.id, kPiece, {}, kRegularFile));
    auto second = away.Next();
    CHECK(second.Follows());
    REQUIRE(away.Reply(second.id, kRestartNoIntr));
    auto again = away.Next();
    CHECK(again.id != second.id);
    CHECK(again.Request().data.size() == kMaxCallData);
    REQUIRE(away.Reply(again.id, kPiece, {}, kRegularFile));
    CHECK(away.results == std::vector<std::int64_t>{2 * kPiece});
    CHECK_FALSE(away.forwarder.cut());
  }
}

TEST_CASE("a transfer interrupted by migration continues afterwards",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 100);
  away.memory->Put(kBuffer + 60, "rest");
  REQUIRE(away.Forward(SYS_write, {1, kBuffer, 100},
                       {.left = std::nullopt, .done = 60}));
  auto rest = away.Next();
  REQUIRE(rest.Request().data.size() == 40);
  CHECK(std::memcmp(rest.Request().data.data(), "rest", 4) == 0);
  REQUIRE(away.Reply(rest.id, 40));
  CHECK(away.results == std::vector<std::int64_t>{100});
}

// The guest cannot be told of them, because it has no memory there.
TEST_CASE("a call is undone if the guest cannot store its result",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 64, supervisor::FakeMemory::Access::kReadOnly);
  SECTION("two descriptors") {
    REQUIRE(away.Forward(SYS_pipe2, {kBuffer, 0}));
    std::array<int, 2> made{5, 6};
    REQUIRE(away.Reply(away.Next().id, 0, {{0, BytesOf(made)}}));
    std::vector<std::uint64_t> closed;
    for (int i = 0; i < 2; ++i) {
      auto undo = away.Next();
      CHECK(undo.nr() == SYS_close);
      CHECK(undo.Follows());
      closed.push_back(undo.arg(0));
      CHECK(away.results.empty());
      REQUIRE(away.Reply(undo.id, 0));
    }
    CHECK(closed == std::vector<std::uint64_t>{6, 5});
  }
  SECTION("the position of a descriptor") {
    REQUIRE(away.Forward(SYS_read, {3, kBuffer, 8}));
    REQUIRE(away.Reply(away.Next().id, 8, {{1, Bytes(8)}}));
    auto undo = away.Next();
    CHECK(undo.nr() == SYS_lseek);
    CHECK(undo.arg(1) == static_cast<std::uint64_t>(-8));
    CHECK(undo.arg(2) == SEEK_CUR);
    REQUIRE(away.Reply(undo.id, 0));
  }
  CHECK(away.results == std::vector<std::int64_t>{-EFAULT});
  CHECK(away.sent.empty());
}

TEST_CASE("an undo cancelled before it began is retried", "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 64, supervisor::FakeMemory::Access::kReadOnly);
  REQUIRE(away.Forward(SYS_pipe2, {kBuffer, 0}));
  std::array<int, 2> made{5, 6};
  REQUIRE(away.Reply(away.Next().id, 0, {{0, BytesOf(made)}}));
  auto undo = away.Next();
  away.forwarder.Cancel();
  (void)away.Next();
  REQUIRE(away.Reply(undo.id, kRestartNoIntr));
  CHECK(away.results.empty());
  auto again = away.Next();
  CHECK(again.nr() == SYS_close);
  CHECK(again.arg(0) == 6);
  REQUIRE(away.Reply(again.id, 0));
  REQUIRE(away.Reply(away.Next().id, 0));
  CHECK(away.results == std::vector<std::int64_t>{-EFAULT});
}

TEST_CASE("an interrupted wait is made again with what is left of its time",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, sizeof(pollfd));
  CallArgs args{kBuffer, 1, 1000};
  REQUIRE(away.Forward(SYS_poll, args));
  away.clock.now += 300ms;
  away.forwarder.Cancel();
  REQUIRE(away.Reply(away.Next().id, kRestartBlock));
  CHECK(away.results == std::vector<std::int64_t>{kRestartBlock});
  auto pending = away.forwarder.TakePending();
  REQUIRE(pending);
  CHECK(pending->left == 700ms);
  CHECK(pending->args == args);
  CHECK_FALSE(away.forwarder.TakePending());
  away.sent.clear();

  REQUIRE(away.Forward(SYS_poll, args, {.left = pending->left, .done = 0}));
  CHECK(away.Next().arg(2) == 700);
}

TEST_CASE("a wait without a timeout has no remaining time", "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, sizeof(pollfd));
  REQUIRE(away.Forward(SYS_poll, {kBuffer, 1, ~std::uint64_t{0}}));
  REQUIRE(away.Reply(away.Next().id, kRestartBlock));
  CHECK(away.results == std::vector<std::int64_t>{kRestartNoHand});
  CHECK_FALSE(away.forwarder.TakePending());
}

// Only home knows the limit of a socket, and gives all of it to each call.
TEST_CASE("the time limit of a socket does not begin anew", "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 8);
  CallArgs args{3, kBuffer, 8, 0, 0, 0};
  REQUIRE(away.Forward(SYS_recvfrom, args));
  away.clock.now += 1500ms;
  REQUIRE(away.Reply(away.Next().id, kRestartSys, {}, 0, 2000));
  auto pending = away.forwarder.TakePending();
  REQUIRE(pending);
  CHECK(pending->left == 500ms);

  REQUIRE(away.Forward(SYS_recvfrom, args, {.left = 1ms, .done = 0}));
  auto call = away.Next();
  away.loop.run_one();  // its time is up
  auto cancel = away.Next();
  CHECK(cancel.type == proto::session::kCancel);
  CHECK(cancel.id == call.id);
  REQUIRE(away.Reply(call.id, kRestartSys));
  CHECK(away.results.back() == -EAGAIN);
}

TEST_CASE("a call restarted by the stand-in returns its results and the clock",
          "[forwarder]") {
  ForwarderRig away;
  std::array<pollfd, 2> polled{pollfd{3, POLLIN, 0}, pollfd{4, POLLIN, 0}};
  away.memory->Map(kBuffer, sizeof polled);
  away.memory->PutValue(kBuffer, polled);
  PendingCall pending{SYS_poll, {kBuffer, 2, 1000}, Nanos(-1), 0};
  auto begin = [&] {
    away.forwarder.ForwardRestart(
        pending, [&](std::int64_t result) { away.results.push_back(result); });
    auto call = away.Next();
    CHECK(call.nr() == SYS_restart_syscall);
    return call.id;
  };
  ClockFloor now{away.clock.now, away.clock.now};
  auto found = polled;
  found[1] = {9, 9, POLLIN};  // only revents are the kernel's
  SECTION("its clock is reached") {
    away.behind = 1ms;
    REQUIRE(away.Reply(begin(), 1, {{0, BytesOf(now)}, {1, BytesOf(found)}}));
    CHECK(away.results.empty());
    away.loop.run_one();
    CHECK(away.results == std::vector<std::int64_t>{1});
    auto after = away.memory->GetValue<std::array<pollfd, 2>>(kBuffer);
    CHECK(after[1].fd == 4);
    CHECK(after[1].events == POLLIN);
    CHECK(after[1].revents == POLLIN);
  }
  SECTION("interrupted again, home still knows the rest") {
    REQUIRE(away.Reply(begin(), kRestartBlock, {{0, BytesOf(now)}}));
    auto later = away.forwarder.TakePending();
    REQUIRE(later);
    CHECK(later->left < Nanos(0));
  }
  SECTION("without a clock it is no answer") {
    auto status = away.Reply(begin(), 1);
    REQUIRE_FALSE(status);
    CHECK(status.error().code == ErrorCode::kProtocol);
  }
}

TEST_CASE("the guest's own memory files are read locally, with home's offset",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 16);
  REQUIRE(away.Forward(SYS_read, {3, kBuffer, 16}));
  OwnFileRequest asked{OwnFile::kMaps, 1, 0, 0, 100};
  REQUIRE(away.Reply(away.Next().id, 0, {{0, BytesOf(asked)}, {1, {}}},
                     supervisor::kOfOwnFile));
  auto seek = away.Next();
  CHECK(seek.nr() == SYS_lseek);
  CHECK(seek.arg(1) == 107);
  REQUIRE(away.Reply(seek.id, kRestartNoIntr));  // called off
  CHECK(away.results.empty());
  auto again = away.Next();
  CHECK(again.arg(1) == 107);
  REQUIRE(away.Reply(again.id, 107));
  CHECK(away.results == std::vector<std::int64_t>{7});
  auto text = away.memory->Get(kBuffer, 7);
  CHECK(std::memcmp(text.data(), "its own", 7) == 0);
}

TEST_CASE("a mask change is sent home and waits for the reply", "[forwarder]") {
  ForwarderRig away;
  std::uint64_t mask = SignalBit(SIGUSR1);
  away.forwarder.ChangeMask(
      mask, [&](std::int64_t result) { away.results.push_back(result); });
  auto change = away.Next();
  CHECK(change.type == proto::session::kChange);
  CHECK(change.flags == proto::session::kAnswerWanted);
  Change content;
  REQUIRE(change.payload.size() == sizeof content);
  std::memcpy(&content, change.payload.data(), sizeof content);
  CHECK(content.mask == mask);
  CHECK(away.results.empty());
  REQUIRE(away.Reply(change.id, 0));
  CHECK(away.results == std::vector<std::int64_t>{0});
}

TEST_CASE("an invalid reply is a protocol error and changes nothing",
          "[forwarder]") {
  ForwarderRig away;
  away.memory->Map(kBuffer, 16);
  auto refused = [](const Status& status) {
    return !status && status.error().code == ErrorCode::kProtocol;
  };
  CHECK(refused(away.Reply(1, 0)));  // to nothing
  REQUIRE(away.Forward(SYS_read, {3, kBuffer, 8}));
  std::uint64_t id = away.Next().id;
  CHECK(refused(away.Reply(id + 1, 0)));
  CHECK(refused(away.forwarder.OnReply(id, {})));
  CHECK(refused(away.forwarder.OnReply(id, Bytes(7, std::byte{255}))));
  CHECK(refused(away.Reply(id, 9, {{1, Bytes(9)}})));  // more than asked
  CHECK(refused(away.Reply(id, 8, {{1, Bytes(4)}})));  // less than it says
  CHECK(refused(away.Reply(id, 8, {{2, Bytes(8)}})));  // of no buffer
  CHECK(refused(away.Reply(id, 0, {}, supervisor::kOfOwnFile)));
  CHECK(refused(
      away.Reply(id, 0, {{0, Bytes(3)}, {1, {}}}, supervisor::kOfOwnFile)));
  CHECK(away.memory->bytes_written == 0);
  CHECK(away.results.empty());
  REQUIRE(away.Reply(id, 0));
  CHECK(refused(away.Reply(id, 0)));  // twice
  CHECK(away.results == std::vector<std::int64_t>{0});
}

}  // namespace
}  // namespace ssi
