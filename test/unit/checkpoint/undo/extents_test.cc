#include "checkpoint/undo/log/extents.h"

#include <catch2/catch.hpp>

namespace ssi::undo {
namespace {

TEST_CASE("clipping sorts, merges and trims extents") {
  CHECK(Clip({{8, 4}, {0, 3}, {3, 2}}, 1, 10) == Extents{{1, 4}, {8, 2}});
  CHECK(Clip({{0, 9}, {2, 2}, {7, 5}, {0, 9}}, 0, 99) == Extents{{0, 12}});
  CHECK(Clip({{0, 5}, {7, 0}, {9, 1}}, 5, 9).empty());
  CHECK(Clip({{0, 9}}, 6, 3).empty());
}

TEST_CASE("extents cover a range only if no byte is missing") {
  CHECK(Covers({{5, 5}, {0, 6}}, 2, 10));
  CHECK(Covers({}, 4, 4));
  CHECK_FALSE(Covers({{0, 4}, {5, 5}}, 0, 10));
  CHECK_FALSE(Covers({{1, 9}}, 0, 10));
  CHECK_FALSE(Covers({{0, 9}}, 0, 10));
}

}  // namespace
}  // namespace ssi::undo
