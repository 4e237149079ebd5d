#include "remote/memory_poll_interval.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMega = 1'000'000;

TEST_CASE("a guest is sampled before it can outgrow its limit", "[memory]") {
  CHECK(UntilMemoryIsFull(0, 400 * kMega) == 100ms);
  CHECK(UntilMemoryIsFull(200 * kMega, 400 * kMega) == 50ms);
  CHECK(UntilMemoryIsFull(399 * kMega, 400 * kMega) == 10ms);
  CHECK(UntilMemoryIsFull(500 * kMega, 400 * kMega) == 10ms);
  CHECK(UntilMemoryIsFull(0, 64'000 * kMega) == 1s);
}

}  // namespace
}  // namespace ssi
