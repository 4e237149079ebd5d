#include "fs/file_table.h"

#include <array>
#include <vector>

#include <catch2/catch.hpp>

#include "supervisor/file_use.h"

namespace ssi {
namespace {

using State = FileTable::State;
using Write = FileTable::Write;

FileTable WithThree() {
  FileTable table;
  table.Add({.fds = {3, 7}, .path = "/one"}, nullptr);
  table.Add({.fds = {5}, .path = "/other", .version = 1}, nullptr);
  table.Add({.fds = {1, 2}, .path = "/dev/null", .device = Device::kNull},
            nullptr);
  return table;
}

TEST_CASE("the local fds in a range are handed back to home") {
  FileTable table = WithThree();
  CHECK(table.StateOf(5) == State::kCached);

  table.Leave(4, supervisor::kFdUpperBound);

  CHECK(table.StateOf(5) == State::kHomes);
  CHECK(table.StateOf(3) == State::kShared);
  CHECK(table.Files() == std::vector{1, 3});
  CHECK(table.Has(7, 7));
  CHECK_FALSE(table.Has(6, 6));
  table.CloseHidden();
  CHECK(table.TakeToClose() == std::vector{5, 7});
  CHECK_FALSE(table.Has(4, supervisor::kFdUpperBound));
}

TEST_CASE("a child has its own copy of the devices and the filter state") {
  FileTable table = WithThree();
  table.LetThrough(std::array{1, 2, 3, 5, 7});
  CHECK_FALSE(table.MayChange(FileTable::kWithPosition));
  CHECK(table.TakeStopped() == std::vector{3, 5, 7});
  table.Leave(3, 7);

  FileTable child = table.ForChild();
  CHECK_FALSE(child.MayChange(1, 1));
  CHECK(child.TakeStopped() == std::vector{1});
  child.Close(1, 1, HostPid{9});

  CHECK(child.FdsOf(FileTable::kAll) == std::vector{2});
  CHECK(child.Has(3, 3));
  CHECK(table.FdsOf(FileTable::File(2)) == std::vector{1, 2});
  CHECK_FALSE(table.MayChange(1, 1));
}

TEST_CASE("fds closed one by one do not get a filter each") {
  FileTable table;
  table.LetThrough(std::array{1, 2, 3, 4, 5, 6, 7});
  for (int number = 1; number <= 4; ++number) {
    CHECK_FALSE(table.MayChange(number, number));
    CHECK(table.TakeStopped() == std::vector{number});
  }
  CHECK_FALSE(table.MayChange(5, 5));
  CHECK(table.TakeStopped() == std::vector{5, 6, 7});
  CHECK(table.MayChange(0, supervisor::kFdUpperBound));
}

TEST_CASE("write-behind is used while home allows it and keeps up") {
  FileTable table;
  table.OnWriteBehindAllowed(4);  // of a file that was there before
  CHECK(table.OnWrite(4, 10) == Write::kAsk);
  CHECK(table.OnWrite(4, 10) == Write::kWait);
  table.OnWriteBehindAllowed(4);
  CHECK(table.OnWrite(4, 500'000) == Write::kPost);
  CHECK(table.OnWrite(4, 50'000) == Write::kWait);
  CHECK(table.OnWrite(4, 50'000) == Write::kPost);
  table.OnWriteBehindDenied(4);
  CHECK(table.OnWrite(4, 10) == Write::kWait);
  table.ForgetWrites(4, 4);
  CHECK(table.OnWrite(4, 10) == Write::kAsk);
}

}  // namespace
}  // namespace ssi
