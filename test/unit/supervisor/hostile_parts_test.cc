// Tests the validation of nested pointers from a hostile peer.
#include <sys/syscall.h>

#include <cstring>

#include <catch2/catch.hpp>

#include "unit/supervisor/hostile_home.h"

namespace ssi::supervisor {
namespace {

TEST_CASE("counters behind pointers are checked", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = 461;  // lsm_list_modules(ids, size, flags)
  head.args = {kInBuffer, kInBuffer, 0};
  head.buffer_count = 2;
  head.buffers[0] = {0, 0, Direction::kInOut, 0, 16};
  head.buffers[1] = {1, 0, Direction::kInOut, 0, 4};
  std::array<std::byte, 20> data{};
  std::uint32_t size = 16;
  std::memcpy(data.data() + 16, &size, 4);
  CHECK(home.Lay(head, data));
  size = 17;
  std::memcpy(data.data() + 16, &size, 4);
  CHECK_FALSE(home.Lay(head, data));
}

TEST_CASE("pselect6's inner pointer is checked", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = SYS_pselect6;
  head.args[5] = kInBuffer;
  head.buffer_count = 1;
  head.buffers[0] = {5, 0, Direction::kIn, 0, 16};
  std::array<std::uint64_t, 2> pair{kWindow, 8};
  auto lay = [&] {
    return home.Lay(head, std::as_bytes(std::span(pair)));
  };
  CHECK_FALSE(lay());
  pair[0] = kInBuffer;
  CHECK_FALSE(lay());
  pair[0] = kPoison;
  CHECK(lay());
  pair[0] = 0;
  CHECK(lay());
}

TEST_CASE("a struct's inner pointer and count are checked", "[hostile]") {
  Home home;
  struct {
    std::uint64_t value;
    std::uint32_t size;
    std::uint32_t flags;
  } args{kInBuffer, 30, 0};
  RequestHead head;
  head.nr = 464;  // getxattrat
  head.args = {3, 0, 0, 0, kInBuffer, sizeof args};
  head.buffer_count = 2;
  head.buffers[0] = {4, 0, Direction::kIn, 0, sizeof args};
  head.buffers[1] = {4, 1, Direction::kOut, 0, 30};
  auto lay = [&] {
    return home.Lay(head, std::as_bytes(std::span(&args, 1)));
  };
  auto call = lay();
  REQUIRE(call);
  CheckPointers(*call, home);
  std::uint64_t pointer = 0;
  std::memcpy(&pointer, &home.Window()[call->args[4] - kWindow], 8);
  CHECK(pointer > kWindow);
  for (std::uint32_t size : {0U, 29U, 31U, ~0U}) {
    args.size = size;
    CHECK_FALSE(lay());
  }
  args.size = 30;
  for (std::uint64_t value : {kWindow, std::uint64_t{0}, kPoison}) {
    args.value = value;
    CHECK_FALSE(lay());
  }
  head.buffer_count = 1;  // no bytes: then the pointer leads nowhere
  CHECK(lay());
  args.value = kWindow;
  CHECK_FALSE(lay());
  args.value = kInBuffer;
  CHECK_FALSE(lay());
  head.args[5] = 8;  // the struct is larger than the caller says
  CHECK_FALSE(lay());
}

TEST_CASE("a struct's trailing array must match its count", "[hostile]") {
  Home home;
  std::array<std::uint32_t, 8 + 14> fiemap{};
  fiemap[6] = 1;  // fm_extent_count
  RequestHead head;
  head.nr = SYS_ioctl;
  head.args = {3, 0xc020660b, kInBuffer};
  head.buffer_count = 1;
  head.buffers[0] = {2, 0, Direction::kInOut, 0, sizeof fiemap};
  auto lay = [&] {
    auto bytes = std::as_bytes(std::span(fiemap));
    return home.Lay(head, bytes.first(head.buffers[0].length)).has_value();
  };
  CHECK(lay());
  for (std::uint32_t count : {0U, 2U, ~0U}) {
    fiemap[6] = count;
    CHECK_FALSE(lay());
  }
  fiemap[6] = 0;
  for (std::uint32_t length : {0U, 31U, 33U}) {
    head.buffers[0].length = length;
    CHECK_FALSE(lay());
  }
  head.buffers[0].length = 32;
  CHECK(lay());
}

TEST_CASE("messages have exactly their bytes", "[hostile]") {
  Home home;
  MessageHead head;
  head.data_length = 10;
  std::array<std::byte, sizeof head + 40> data{};
  RequestHead request;
  request.nr = SYS_sendmsg;
  request.args[1] = kInBuffer;
  request.buffer_count = 2;
  request.buffers[0] = {1, kHeads, Direction::kIn, 0, sizeof head};
  auto lay = [&](std::uint8_t part, std::uint32_t length) {
    request.buffers[1] = {1, part, Direction::kIn, 0, length};
    std::memcpy(data.data(), &head, sizeof head);
    return home.Lay(request, std::span(data).first(sizeof head + length))
        .has_value();
  };
  CHECK(lay(kMessageData, 10));
  CHECK_FALSE(lay(kMessageData, 9));
  CHECK_FALSE(lay(kMessageData, 11));
  CHECK_FALSE(lay(kControl, 10));
  head.data_length = ~std::uint64_t{0};
  CHECK_FALSE(lay(kMessageData, 10));
  head.data_length = 0;
  head.name = kInBuffer;
  head.name_length = 10;
  CHECK(lay(kNames, 10));
  head.name_length = 1000;  // the kernel cuts it to 128
  CHECK_FALSE(lay(kNames, 10));
  head.name_length = -1;
  CHECK_FALSE(lay(kNames, 10));
  head.name = kWindow;
  head.name_length = 10;
  CHECK_FALSE(lay(kNames, 10));
  head.name = 0;
  head.rest_at = kWindow;
  CHECK_FALSE(lay(kMessageData, 0));
  head.rest_at = kUnmapped;
  head.rest_length = std::uint64_t{1} << 40;
  CHECK_FALSE(lay(kMessageData, 0));
  head.rest_length = 5;
  CHECK(lay(kMessageData, 0));
}

TEST_CASE("options with pointers to other memory are refused", "[hostile]") {
  Home home;
  RequestHead head;
  head.nr = SYS_setsockopt;
  head.args = {3, 0, 64, kInBuffer, 84};  // IPT_SO_SET_REPLACE
  head.buffer_count = 1;
  head.buffers[0] = {3, 0, Direction::kIn, 0, 84};
  std::array<std::byte, 84> data{};
  CHECK_FALSE(home.Lay(head, data));
  head.args[2] = 65;
  CHECK(home.Lay(head, data));
}

}  // namespace
}  // namespace ssi::supervisor
