// Tests the logic of the memory sender and receiver, without a job.
#include <cstring>

#include <catch2/catch.hpp>

#include "checkpoint/memory/memory_receiver.h"
#include "checkpoint/memory/memory_sender.h"

namespace ssi::checkpoint {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

std::vector<MemorySender::Round> Rounds(
    const std::vector<std::uint64_t>& megabytes) {
  std::vector<MemorySender::Round> rounds;
  for (std::uint64_t size : megabytes) {
    rounds.push_back({size * kMiB, {}});
  }
  return rounds;
}

TEST_CASE("pre-copy repeats while the dirty set shrinks") {
  CHECK(IsWorthAnotherRound({}));
  CHECK(IsWorthAnotherRound(Rounds({1000})));
  CHECK(IsWorthAnotherRound(Rounds({1000, 200, 100})));
  CHECK(!IsWorthAnotherRound(Rounds({1000, 2})));
  CHECK(!IsWorthAnotherRound(Rounds({1000, 200, 190})));
  CHECK(!IsWorthAnotherRound(Rounds({0})));
}

struct Said {
  MemoryFrame head;
  std::size_t size = 0;  // of what follows
};

// What a receiver makes of it, which may use 4 MB.
ErrorCode Hear(const std::vector<Said>& all) {
  std::vector<std::byte> bytes;
  for (const auto& said : all) {
    const auto* head = reinterpret_cast<const std::byte*>(&said.head);
    bytes.insert(bytes.end(), head, head + sizeof said.head);
    bytes.resize(bytes.size() + said.size, std::byte{1});
  }
  std::size_t at = 0;
  MemoryReceiver receiver(4 * kMiB);
  auto heard = receiver.Receive([&](std::span<std::byte> out) -> Status {
    if (out.size() > bytes.size() - at) {
      return Fail(ErrorCode::kGone, "nothing more comes");
    }
    std::memcpy(out.data(), bytes.data() + at, out.size());
    at += out.size();
    return {};
  });
  REQUIRE(!heard);
  return heard.error().code;
}

constexpr std::uint64_t kAt = 0x7f00'0000'0000;
constexpr auto kPages = MemoryFrameType::kPages;
constexpr auto kContents = MemoryFrameType::kContents;

TEST_CASE("a receiver refuses invalid input") {
  const Said pages = {{kPages, 7, kAt, 0x2000}, 0x2000};
  const MemoryFrame bad = GENERATE(
      MemoryFrame{MemoryFrameType{0}, 7, kAt, 0x1000},
      MemoryFrame{MemoryFrameType{6}, 7, kAt, 0x1000},
      MemoryFrame{kPages, 0, kAt, 0x1000}, MemoryFrame{kPages, 7, kAt, 0},
      MemoryFrame{kPages, 7, kAt + 8, 0x1000},
      MemoryFrame{kPages, 7, kAt, 0x1001},
      MemoryFrame{kPages, 7, kAt + 0x1000, kMaxMemoryFrameBytes},
      MemoryFrame{kPages, 7, ~std::uint64_t{0xfff}, 0x1000},
      MemoryFrame{kContents, 7, 0x1000, std::uint64_t{1} << 56},
      // Pages that have not come, or come twice.
      MemoryFrame{kContents, 7, kAt, 0x3000},
      MemoryFrame{kContents, 8, kAt, 0x1000},
      MemoryFrame{kContents, 7, kAt, std::uint64_t{1} << 40});
  CHECK(Hear({pages, {bad}}) == ErrorCode::kProtocol);
  const Said there = {{kContents, 7, kAt, 0x2000}};
  CHECK(Hear({pages, there, there}) == ErrorCode::kProtocol);
}

TEST_CASE("a receiver enforces its limit and detects a truncated stream") {
  std::vector<Said> much;
  for (std::uint64_t i = 0; i < 3; ++i) {
    much.push_back({{kPages, 7, kAt + i * 2 * kMiB, kMaxMemoryFrameBytes},
                    kMaxMemoryFrameBytes});
  }
  CHECK(Hear(much) == ErrorCode::kDenied);
  CHECK(Hear({{{kPages, 7, kAt, 0x2000}, 0x1000}}) == ErrorCode::kGone);
}

}  // namespace
}  // namespace ssi::checkpoint
