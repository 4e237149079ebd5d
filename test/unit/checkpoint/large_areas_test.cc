#include "process/memory/large_areas.h"

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

std::vector<MemoryRun> LargeOf(const char* maps) {
  auto areas = ParseSmaps(maps);
  REQUIRE(areas);
  return RunsOf(LargeAreas(*areas));
}

TEST_CASE("mappings are large from 1 MB on, counting adjacent ones") {
  const auto runs = LargeOf(
      "00100000-00180000 rw-p 00000000 00:00 0\n"
      "00180000-00200000 rw-p 00000000 00:00 0     [heap]\n"
      "00300000-003ff000 rw-p 00000000 00:00 0\n");
  REQUIRE(runs.size() == 1);
  CHECK(runs[0].address == 0x100000);
  CHECK(runs[0].size == 0x100000);
}

TEST_CASE("mappings that criu restores itself never count as large") {
  const char* line =
      GENERATE("00100000-00900000 r--p 00000000 00:00 0\n",
               "00100000-00900000 rwxp 00000000 00:00 0\n",
               "00100000-00900000 ---p 00000000 00:00 0\n",
               "00100000-00900000 rw-s 00000000 00:01 7 /dev/zero (deleted)\n",
               "00100000-00900000 rw-p 00000000 00:06 7 /dev/zero\n",
               "00100000-00900000 rw-p 00000000 fe:00 7 /usr/lib/libc.so\n",
               "00100000-00900000 rw-p 00000000 00:00 0     [stack]\n");
  INFO(line);
  CHECK(LargeOf(line).empty());
}

}  // namespace
}  // namespace ssi::checkpoint
