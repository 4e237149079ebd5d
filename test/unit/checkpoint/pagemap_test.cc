#include "checkpoint/criu/pagemap.h"

#include <catch2/catch.hpp>

#include "checkpoint/criu_images.pb.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint32_t kPresent = 4;

// Address and size of each.
using Numbers = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
Numbers InNumbers(const std::vector<MemoryRun>& runs) {
  Numbers numbers;
  for (const auto& run : runs) {
    numbers.emplace_back(run.address, run.size);
  }
  return numbers;
}

std::string Number(std::uint32_t number) {
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

template <typename Message>
std::string Sized(const Message& message) {
  const std::string bytes = message.SerializeAsString();
  return Number(static_cast<std::uint32_t>(bytes.size())) + bytes;
}

std::string Entry(std::uint64_t address, std::uint64_t pages,
                  std::uint32_t flags) {
  criu::PagemapEntry entry;
  entry.set_address(address);
  entry.set_few_pages(0);
  entry.set_flags(flags);
  entry.set_pages(pages);
  return Sized(entry);
}

std::string Start() {
  criu::PagemapHead head;
  head.set_pages_number(3);
  return Number(0x54564319) + Number(0x56084025) + Sized(head);
}

TEST_CASE("a pagemap lists the contents of the pages file in order") {
  auto map = ParsePagemap(Start() + Entry(0x10000, 2, kPresent) +
                          Entry(0x12000, 1, kPresent | 2) +
                          Entry(0x20000, 1, kPresent));
  REQUIRE(map);
  CHECK(map->number == 3);
  CHECK(InNumbers(map->runs) == Numbers{{0x10000, 0x3000}, {0x20000, 0x1000}});
}

TEST_CASE("a pagemap that we do not know is refused") {
  const std::string bad =
      GENERATE(std::string(), std::string("not an image at all"),
               Start().substr(0, 10), Start() + Number(100) + "short",
               Start() + Entry(0x10000, 2, 1));  // in an older image
  auto map = ParsePagemap(bad);
  REQUIRE(!map);
  CHECK(map.error().code == ErrorCode::kUnsupported);
}

TEST_CASE("a written pagemap reads back the same") {
  auto map = ParsePagemap(
      FormatPagemap({7, {{0x10000, 0x3000}, {0x7fff'0000'0000, 0x1000}}}));
  REQUIRE(map);
  CHECK(map->number == 7);
  CHECK(InNumbers(map->runs) ==
        Numbers{{0x10000, 0x3000}, {0x7fff'0000'0000, 0x1000}});
}

}  // namespace
}  // namespace ssi::checkpoint
