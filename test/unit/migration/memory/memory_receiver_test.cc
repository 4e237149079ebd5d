// Tests when pre-copy ends, and the receiver of a whole job, without a job.
#include "migration/memory/memory_receiver.h"

#include <catch2/catch.hpp>

#include "migration/memory/pre_copy_rounds.h"

namespace ssi::memory {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

std::vector<std::uint64_t> Rounds(std::vector<std::uint64_t> megabytes) {
  for (std::uint64_t& size : megabytes) {
    size *= kMiB;
  }
  return megabytes;
}

TEST_CASE("pre-copy repeats while the dirty set shrinks") {
  CHECK(IsWorthAnotherRound({}));
  CHECK(IsWorthAnotherRound(Rounds({1000})));
  CHECK(IsWorthAnotherRound(Rounds({1000, 200, 100})));
  CHECK(!IsWorthAnotherRound(Rounds({1000, 2})));
  CHECK(!IsWorthAnotherRound(Rounds({1000, 200, 190})));
  CHECK(!IsWorthAnotherRound(Rounds({0})));
}

struct OneRun {
  RecordType type{};
  std::int32_t pid = 0;
  MemoryRun run{};
  std::size_t data = 0;  // bytes that follow
};

// Returns the error of a receiver that may use 4 MB.
ErrorCode ErrorOf(const std::vector<OneRun>& records) {
  MemoryReceiver receiver(4 * kMiB);
  for (const auto& [type, pid, run, data] : records) {
    const struct {
      std::int32_t pid;
      std::uint32_t runs;
      MemoryRun run;
    } head{pid, 1, run};
    std::vector<std::byte> payload(sizeof head + data, std::byte{1});
    std::ranges::copy(BytesOf(head), payload.begin());
    if (const Status taken = receiver.Take({type, payload}); !taken) {
      return taken.error().code;
    }
  }
  FAIL("all records were accepted");
  return {};
}

constexpr std::uint64_t kAt = 0x7f00'0000'0000;

TEST_CASE("a receiver refuses invalid input") {
  const OneRun pages = {RecordType::kPages, 7, {kAt, 0x2000}, 0x2000};
  const OneRun bad = GENERATE(
      OneRun{RecordType{0}, 7, {kAt, 0x1000}},
      OneRun{RecordType::kImage, 7, {kAt, 0x1000}},
      OneRun{RecordType{14}, 7, {kAt, 0x1000}},
      OneRun{RecordType::kPages, 0, {kAt, 0x1000}, 0x1000},
      OneRun{RecordType::kPages, 7, {kAt, 0}},
      OneRun{RecordType::kPages, 7, {kAt + 8, 0x1000}, 0x1000},
      OneRun{RecordType::kPages, 7, {kAt, 0x1001}, 0x1001},
      OneRun{RecordType::kPages, 7, {kAt, 0x2000}, 0x1000},
      OneRun{RecordType::kPages, 7, {kAt, 0x1000}, 0x2000},
      OneRun{RecordType::kPages, 7, {~std::uint64_t{0xfff}, 0x1000}, 0x1000},
      OneRun{RecordType::kZeros, 7, {kAt, 0x1000}, 0x1000},
      OneRun{RecordType::kPopulated, 7, {0x1000, std::uint64_t{1} << 56}},
      // Pages that have not come, or come twice.
      OneRun{RecordType::kPopulated, 7, {kAt, 0x3000}},
      OneRun{RecordType::kPopulated, 8, {kAt, 0x1000}},
      OneRun{RecordType::kPopulated, 7, {kAt, std::uint64_t{1} << 40}});
  CHECK(ErrorOf({pages, bad}) == ErrorCode::kProtocol);
  const OneRun there = {RecordType::kPopulated, 7, {kAt, 0x2000}};
  CHECK(ErrorOf({pages, there, there}) == ErrorCode::kProtocol);
}

TEST_CASE("a receiver enforces its limit") {
  constexpr std::uint64_t kSize = PageReader::kBatchSize;
  std::vector<OneRun> much;
  much.reserve(3);
  for (std::uint64_t i = 0; i < 3; ++i) {
    much.push_back({RecordType::kPages, 7, {kAt + i * 2 * kMiB, kSize}, kSize});
  }
  CHECK(ErrorOf(much) == ErrorCode::kDenied);
  CHECK(ErrorOf({{RecordType::kZeros, 7, {kPageSize, kAt}}}) ==
        ErrorCode::kDenied);
}

}  // namespace
}  // namespace ssi::memory
