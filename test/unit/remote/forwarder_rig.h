// Connects a real Forwarder to fake guest memory, a fake home and a fake clock.
// Used by forwarder_test.cc and both_ends_test.cc.
#ifndef SSI_TEST_UNIT_REMOTE_FORWARDER_RIG_H_
#define SSI_TEST_UNIT_REMOTE_FORWARDER_RIG_H_

#include <sys/syscall.h>

#include <cstring>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "proto/session_frames.h"
#include "remote/calls/forwarder.h"
#include "supervisor/call_table.h"
#include "support/fake_clock.h"
#include "unit/supervisor/fake_memory.h"

namespace ssi::test {

using Bytes = std::vector<std::byte>;

struct FakeOwnFiles final : OwnFileAccess {
  std::int64_t Read(const OwnFileRequest&, std::string_view,
                    std::span<std::byte> out) override {
    std::size_t size = std::min(out.size(), text.size());
    std::memcpy(out.data(), text.data(), size);
    return static_cast<std::int64_t>(size);
  }
  [[nodiscard]] std::int64_t Write(
      const OwnFileRequest&, std::span<const std::byte> data) const override {
    return static_cast<std::int64_t>(data.size());
  }
  std::string text = "its own";
};

struct SentFrame {
  proto::FrameType type{};
  std::uint16_t flags = 0;
  std::uint64_t id = 0;
  Bytes payload;

  [[nodiscard]] supervisor::RequestView Request() const {
    return supervisor::DecodeRequest(payload).value();
  }
  [[nodiscard]] int nr() const { return static_cast<int>(Request().head.nr); }
  [[nodiscard]] std::uint64_t arg(std::size_t index) const {
    return Request().head.args.at(index);
  }
  [[nodiscard]] bool Follows() const {
    return (flags & proto::session::kFollowing) != 0;
  }
};

// The output bytes of one argument.
struct OutBuffer {
  std::uint8_t arg = 0;
  Bytes bytes;
};

struct ForwarderRig {
  static constexpr HomePid kTid{1234};
  static constexpr std::uint64_t kBuffer = 0x10000;

  // Takes the oldest frame that was sent.
  SentFrame Next() {
    REQUIRE_FALSE(sent.empty());
    SentFrame frame = std::move(sent.front());
    sent.pop_front();
    return frame;
  }
  bool Forward(int nr, const CallArgs& args, const Before& before = {}) {
    return forwarder.Forward(
        *supervisor::FindCall(nr), args,
        [this](std::int64_t result) { results.push_back(result); }, {}, before);
  }
  Status Reply(std::uint64_t id, std::int64_t result,
               const std::vector<OutBuffer>& back = {}, std::uint8_t flags = 0,
               std::uint32_t time_limit = 0) {
    supervisor::CallReply reply;
    reply.head.result = result;
    reply.head.flags = flags;
    reply.head.time_limit = time_limit;
    for (const OutBuffer& one : back) {
      std::size_t at = reply.head.buffer_count++;
      reply.head.buffers.at(at) = {
          one.arg, 0, supervisor::Direction::kOut, 0,
          static_cast<std::uint32_t>(one.bytes.size())};
      reply.parts.at(at) = one.bytes;
    }
    supervisor::ByteBuffer wire;
    supervisor::Encode(reply, wire);
    return forwarder.OnReply(id, wire.bytes());
  }

  Loop loop;
  FakeClock clock;
  FakeOwnFiles own_files;
  Nanos behind{};
  std::deque<SentFrame> sent;
  std::vector<std::int64_t> results;
  supervisor::FakeMemory* memory = new supervisor::FakeMemory;
  Forwarder forwarder{Forwarder::Parts{
      loop, clock,
      [this](auto type, auto flags, auto id, auto parts) {
        SentFrame& frame = sent.emplace_back(SentFrame{type, flags, id, {}});
        for (auto part : parts) {
          frame.payload.insert(frame.payload.end(), part.begin(), part.end());
        }
      },
      std::unique_ptr<supervisor::GuestMemory>(memory), kTid,
      [this](const ClockFloor&) { return behind; }, own_files}};
};

template <typename T>
Bytes BytesOf(const T& value) {
  auto bytes = std::as_bytes(std::span(&value, 1));
  return {bytes.begin(), bytes.end()};
}

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_REMOTE_FORWARDER_RIG_H_
