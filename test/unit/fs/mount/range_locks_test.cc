#include "fs/mount/range_locks.h"

#include <catch2/catch.hpp>

namespace ssi::mfs {
namespace {

using Ranges = std::vector<ByteRange>;

TEST_CASE("record locks conflict only between owners, and only with a writer") {
  RangeLocks locks;
  locks.Set({1, F_RDLCK, {0, 9}});
  CHECK_FALSE(locks.FindConflict({1, F_WRLCK, {}}));
  CHECK_FALSE(locks.FindConflict({2, F_RDLCK, {}}));
  CHECK_FALSE(locks.FindConflict({2, F_WRLCK, {10, 10}}));
  CHECK(locks.FindConflict({2, F_WRLCK, {9, 10}}));

  CHECK(locks.Set({1, F_WRLCK, {4, 5}}).empty());
  CHECK(locks.FindConflict({2, F_RDLCK, {}})->range == ByteRange{4, 5});
  CHECK(locks.Set({1, F_RDLCK, {4, 5}}).empty());
  REQUIRE(locks.all().size() == 1);
  CHECK(locks.all()[0].range == ByteRange{0, 9});
}

TEST_CASE("an unlock frees the bytes that no other owner holds") {
  RangeLocks locks;
  locks.Set({1, F_RDLCK, {2, ByteRange::kEnd}});
  locks.Set({2, F_RDLCK, {4, 5}});
  CHECK(locks.Set({1, F_UNLCK, {0, 7}}) == Ranges{{2, 3}, {6, 7}});
  CHECK(locks.Set({3, F_UNLCK, {}}).empty());
  CHECK(locks.Set({1, F_UNLCK, {}}) == Ranges{{8, ByteRange::kEnd}});
  CHECK(locks.Set({2, F_UNLCK, {}}) == Ranges{{4, 5}});
  CHECK(locks.all().empty());
}

}  // namespace
}  // namespace ssi::mfs
