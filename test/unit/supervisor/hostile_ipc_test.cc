// Home against a peer that lies about the arguments of IPC.
#include <sys/syscall.h>

#include <array>
#include <cstring>

#include <catch2/catch.hpp>

#include "unit/supervisor/hostile_home.h"

namespace ssi::supervisor {
namespace {

TEST_CASE("the pointer in a sigevent is checked", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = SYS_mq_notify;
  head.args = {3, kInBuffer};
  head.buffer_count = 1;
  head.buffers[0] = {1, 0, Direction::kIn, 0, 64};
  std::array<std::uint64_t, 12> data{kWindow, 2ULL << 32};  // SIGEV_THREAD
  auto lay = [&] {
    std::size_t size = head.buffer_count == 1 ? 64 : 96;
    return home.Lay(head, std::as_bytes(std::span(data)).first(size));
  };
  CHECK_FALSE(lay());
  data[0] = kInBuffer;
  CHECK_FALSE(lay());  // there is none
  data[0] = kUnmapped;
  CHECK(lay());
  head.buffer_count = 2;
  head.buffers[1] = {1, 1, Direction::kIn, 0, 32};
  CHECK_FALSE(lay());
  data[0] = kInBuffer;
  auto call = lay();
  REQUIRE(call);
  std::uint64_t inner = 0;
  std::memcpy(&inner, home.Window().data() + (call->args[1] - kWindow), 8);
  CHECK(inner >= kWindow);
  CHECK(inner <= kWindow + kWindowSize - 32);
  data[1] = 0;  // SIGEV_SIGNAL: a value, and nothing behind it
  CHECK_FALSE(lay());
  head.buffer_count = 1;
  data[0] = kWindow + 8;
  CHECK(lay());
}

TEST_CASE("lengths inside of what keyctl is given are checked", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = SYS_keyctl;
  head.args = {27, kInBuffer, 0, kInBuffer, kInBuffer};  // PKEY_SIGN
  head.buffer_count = 3;
  head.buffers[0] = {1, 0, Direction::kIn, 0, 40};
  head.buffers[1] = {3, 0, Direction::kIn, 0, 8};
  head.buffers[2] = {4, 0, Direction::kOut, 0, 16};
  std::array<std::uint32_t, 12> data{77, 8, 16};
  auto lay = [&] {
    return home.Lay(head, std::as_bytes(std::span(data)));
  };
  CHECK(lay());
  data[1] = 9;
  CHECK_FALSE(lay());
  data[1] = 8;
  data[2] = 17;
  CHECK_FALSE(lay());
}

TEST_CASE("a message is as long as it says", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = SYS_msgrcv;
  head.args = {0, kInBuffer, 100};
  head.buffer_count = 1;
  head.buffers[0] = {1, 0, Direction::kOut, 0, 108};
  CHECK(home.Lay(head, {}));
  head.buffers[0].length = 107;
  CHECK_FALSE(home.Lay(head, {}));
  head.args[2] = ~std::uint64_t{0};  // refused by the kernel
  CHECK_FALSE(home.Lay(head, {}));
  head.buffers[0].length = 8;
  CHECK(home.Lay(head, {}));
}

}  // namespace
}  // namespace ssi::supervisor
