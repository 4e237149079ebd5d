// Tests both ends of the page hash exchange in one process.
#include "migration/memory/page_hashes.h"

#include <unistd.h>

#include <array>
#include <future>

#include <catch2/catch.hpp>

#include "migration/memory/pre_copy.h"
#include "migration/memory/records.h"
#include "process/memory/memory_runs.h"
#include "unit/proto/support.h"

namespace ssi::memory {
namespace {

constexpr std::size_t kPages = 100;
struct alignas(kPageSize) Page {
  std::array<std::uint64_t, 512> words{};
  bool operator==(const Page&) const = default;
};
using Pages = std::vector<Page>;

MemoryRun RunOf(const Pages& pages) {
  return {reinterpret_cast<std::uint64_t>(pages.data()), kPages * kPageSize};
}

// Home has retained the pages `left` of `program`, and copies the matching ones
// to `place`.
struct Return {
  Return() {
    for (std::size_t i = 0; i < kPages; ++i) {
      program[i].words.fill(i + 1);
    }
    left = program;
    auto [near, far] = proto::test::TcpPair();
    away =
        *proto::BulkStream::Client(std::move(near), proto::test::TestContext());
    home =
        *proto::BulkStream::Server(std::move(far), proto::test::TestContext());
    taken = std::async(std::launch::async, [this]() -> Status {
      SSI_TRY(home->Handshake());
      return MatchPageHashes(*home, HostPid{::getpid()},
                             {{{RunOf(program), RunOf(left).address}}},
                             {{{RunOf(program), RunOf(place).address}}});
    });
    REQUIRE(away->Handshake());
    REQUIRE(Read().type == RecordType::kRetained);
  }
  Record Read() {
    last = ReadRecord(*away, buffer).value_or(Record());
    return last;
  }

  Pages program{kPages};
  Pages left;
  Pages place{kPages};
  std::unique_ptr<proto::BulkStream> away;
  std::unique_ptr<proto::BulkStream> home;
  std::vector<std::byte> buffer;
  Record last;
  std::future<Status> taken;
};

TEST_CASE("only retained pages with matching hashes are reused") {
  Return way;
  way.program[3].words.back() = 0;  // one word differs
  way.program[70] = {};             // nothing is there any more
  way.left[99] = {};                // the kernel has taken it
  const auto there =
      SendPageHashes(*way.away, way.last.payload, HostPid{::getpid()},
                     {RunOf(way.program)}, false);
  REQUIRE(there);
  CHECK(way.taken.get());
  CHECK(SizeOf(*there) == (kPages - 3) * kPageSize);
  for (std::size_t i = 0; i < kPages; ++i) {
    const bool is_same = i != 3 && i != 70 && i != 99;
    const MemoryRun page{RunOf(way.program).address + i * kPageSize, kPageSize};
    CHECK(IntersectRuns(*there, {page}).empty() != is_same);
    CHECK((way.place[i] == (is_same ? way.program[i] : Page())));
  }
}

TEST_CASE(
    "hashes of pages not retained are declined, and garbage is an error") {
  Return way;
  const MemoryRun run = RunOf(way.program);
  const std::array<std::array<std::uint64_t, 3>, 4> offers = {
      {{0}, {~std::uint64_t{0}}, {run.address + run.size}, {run.address + 1}}};
  REQUIRE(WriteRecord(*way.away, RecordType::kPageHashes, {BytesOf(offers)}));
  CHECK(ArrayOf<char>(way.Read().payload) == std::vector<char>(4));
  REQUIRE(WriteRecord(*way.away, RecordType::kImage, {}));
  const Status taken = way.taken.get();
  REQUIRE_FALSE(taken);
  CHECK(taken.error().code == ErrorCode::kProtocol);
  CHECK((way.place == Pages(kPages)));
}

TEST_CASE("a staging area with out-of-range addresses is refused") {
  constexpr std::uint64_t kSize = StagingArea::kTable;
  constexpr std::uint64_t kFirstPage = StagingArea::kFrom;
  auto is_taken = [](const StagingPart& middle) {
    const struct {
      std::array<std::uint64_t, 2> head{};
      std::array<StagingPart, 3> parts;
    } record{.parts = {{{{kSize, kSize}, kFirstPage},
                        middle,
                        {{8 * kSize, kSize}, kFirstPage + 2 * kSize}}}};
    return ParseStagingRecord(BytesOf(record)).has_value();
  };
  CHECK(is_taken({{4 * kSize, kSize}, kFirstPage + kSize}));
  CHECK_FALSE(is_taken({{4 * kSize, kSize}, 0x400000}));
  CHECK_FALSE(is_taken({{4 * kSize, 3 * kSize}, kFirstPage + kSize}));
  CHECK_FALSE(is_taken({{0, kSize}, kFirstPage + kSize}));
  CHECK_FALSE(is_taken({{4 * kSize + 1, kSize}, kFirstPage + kSize}));
  CHECK_FALSE(is_taken({{0 - kSize, kSize}, kFirstPage + kSize}));
}

}  // namespace
}  // namespace ssi::memory
