// Tests the rewriting of the /proc memory files that a remote program reads.
#include "process/procfs/memory_text.h"

#include <string>

#include <catch2/catch.hpp>

#include "process/procfs/own_file.h"

namespace ssi {
namespace {

using std::string;

// The program, a page of the runtime's, the copies of home's vdso, this
// kernel's own, the stack.
const string kMaps =
    "00400000-00402000 r-xp 00001000 00:01 77                                 "
    "/memfd:file (deleted)\n"
    "00600000-00603000 rw-p 00000000 00:00 0 \n"
    "7f0000000000-7f0000001000 r--p 00000000 00:00 0 \n"
    "7f0000001000-7f0000003000 r-xp 00000000 00:00 0 \n"
    "7f1000000000-7f1000004000 r--p 00000000 00:00 0                          "
    "[vvar]\n"
    "7f1000004000-7f1000006000 r-xp 00000000 00:00 0                          "
    "[vdso]\n"
    "7ffd00000000-7ffd00021000 rw-p 00000000 00:00 0                          "
    "[stack]\n"
    "ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0                  "
    "[vsyscall]\n";

std::vector<Vma> Vmas() {
  return ParseSmaps(kMaps).value();
}

// The first page of the second area is the runtime's.
std::vector<ShownArea> Shown() {
  auto vmas = Vmas();
  std::vector<ShownArea> areas;
  for (std::size_t i : {0U, 1U, 2U, 3U, 6U, 7U}) {
    areas.push_back({vmas[i], vmas[i].start});
  }
  areas[0].vma.name = "/usr/bin/my program";
  areas[0].vma.inode = 1234567;
  areas[0].vma.device_major = 0xfe;
  areas[0].vma.device_minor = 2;
  areas[0].vma.kind = Vma::Kind::kFile;
  areas[1].vma.start += 4096;
  areas[2].vma.name = "[vvar]";
  areas[2].from = vmas[4].start;
  areas[3].vma.name = "[vdso]";
  areas[3].vma.kind = Vma::Kind::kVdso;
  areas[3].from = vmas[5].start;
  return areas;
}

const string kShownMaps =
    "00400000-00402000 r-xp 00001000 fe:02 1234567                            "
    "/usr/bin/my program\n"
    "00601000-00603000 rw-p 00000000 00:00 0 \n"
    "7f0000000000-7f0000001000 r--p 00000000 00:00 0                          "
    "[vvar]\n"
    "7f0000001000-7f0000003000 r-xp 00000000 00:00 0                          "
    "[vdso]\n"
    "7ffd00000000-7ffd00021000 rw-p 00000000 00:00 0                          "
    "[stack]\n"
    "ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0                  "
    "[vsyscall]\n";

// smaps of `maps`, with the same numbers for each area.
string Smaps(const string& maps, const string& details) {
  string text;
  for (std::size_t at = 0; at < maps.size();) {
    auto end = maps.find('\n', at) + 1;
    text += maps.substr(at, end - at) + details;
    at = end;
  }
  return text;
}

TEST_CASE("maps shows home's paths") {
  CHECK(MapsText(Shown()) == kShownMaps);
}

TEST_CASE("smaps has the numbers of this kernel, and sizes that fit") {
  string there = Smaps(kMaps,
                       "Size:                 12 kB\n"
                       "KernelPageSize:        4 kB\n"
                       "Rss:                  12 kB\n"
                       "THPeligible:           0\n"
                       "VmFlags: rd mr mw me \n");
  string text = SmapsText(Shown(), there);
  CHECK(text.starts_with(kShownMaps.substr(0, kShownMaps.find('\n') + 1) +
                         "Size:                  8 kB\n"
                         "KernelPageSize:        4 kB\n"
                         "Rss:                   8 kB\n"
                         "THPeligible:           0\n"
                         "VmFlags: rd mr mw me \n"));
  auto vmas = ParseSmaps(text);
  REQUIRE(vmas);
  CHECK(vmas->size() == 6);
}

TEST_CASE("the smaps totals exclude mappings that are not the program's") {
  string there = Smaps(kMaps, "Rss:                   4 kB\n");
  string rollup =
      "00400000-7ffd00021000 ---p 00000000 00:00 0                          "
      "[rollup]\n"
      "Rss:                 100 kB\n"
      "Pss_File:             10 kB\n"
      "Pss_Shmem:             7 kB\n";
  // Two areas of eight are not shown: the copies of home's vdso.
  CHECK(SmapsRollupText(Shown(), there, rollup) ==
        "00400000-7ffd00021000 ---p 00000000 00:00 0" + string(30, ' ') +
            "[rollup]\n"
            "Rss:                  92 kB\n"
            "Pss_File:             17 kB\n"
            "Pss_Shmem:             0 kB\n");
}

TEST_CASE("numa_maps shows home's paths") {
  string there =
      "00400000 default file=/memfd:file\\040(deleted) mapped=2 N0=2\n"
      "00600000 default anon=1 dirty=1 N0=1\n"
      "7f0000000000 default anon=1\n"
      "7f1000000000 default\n"
      "7f1000004000 default\n"
      "7ffd00000000 default stack anon=3 N0=3\n";
  CHECK(NumaMapsText(Shown(), there) ==
        "00400000 default file=/usr/bin/my\\040program mapped=2 N0=2\n"
        "00601000 default anon=1 dirty=1 N0=1\n"
        "7f0000000000 default\n"
        "7f0000001000 default\n"
        "7ffd00000000 default stack anon=3 N0=3\n");
}

TEST_CASE("totals for the whole address space") {
  HiddenMemory hidden = HiddenIn(Vmas(), Shown());
  CHECK(hidden.all == 0x7000);  // a page and this kernel's own
  CHECK(hidden.code == 0x2000);
  CHECK(hidden.data == 0x1000);
  CHECK(StatmText("765 437 409 5 0 123 0\n", hidden) ==
        "758 437 409 5 0 122 0\n");
  CHECK(StatText("12 (a ) b) R 1 1 1 0 -1 4 102 0 0 0 30 40 0 0 20 0 1 0 592 "
                 "8192 2 184 1 2\n",
                 "12 (b) S 1 1 1 0 -1 4 102 0 0 0 1 2 0 0 20 0 1 0 999 "
                 "1048576 393 184 7 8\n",
                 hidden,
                 {std::chrono::seconds(1), std::chrono::milliseconds(20)}) ==
        "12 (a ) b) R 1 1 1 0 -1 4 102 0 0 0 130 42 0 0 20 0 1 0 592 "
        "1019904 393 184 1 2\n");
}

TEST_CASE("status is home's but for the memory") {
  HiddenMemory hidden{28 << 10, 8 << 10, 4 << 10};
  CHECK(StatusText("Name:\tcat\n"
                   "State:\tR (running)\n"
                   "TracerPid:\t4711\n"
                   "VmPeak:\t    3060 kB\n"
                   "VmSize:\t     100 kB\n"
                   "RssFile:\t       0 kB\n"
                   "RssShmem:\t       0 kB\n"
                   "VmData:\t       0 kB\n"
                   "VmLib:\t       0 kB\n"
                   "Threads:\t1\n",
                   "Name:\tother\n"
                   "TracerPid:\t2\n"
                   "VmPeak:\t     400 kB\n"
                   "VmSize:\t     300 kB\n"
                   "RssFile:\t      10 kB\n"
                   "RssShmem:\t      20 kB\n"
                   "VmData:\t      50 kB\n"
                   "VmLib:\t      60 kB\n",
                   hidden) ==
        "Name:\tcat\n"
        "State:\tR (running)\n"
        "TracerPid:\t0\n"
        "VmPeak:\t    3060 kB\n"
        "VmSize:\t     272 kB\n"
        "RssFile:\t      30 kB\n"
        "RssShmem:\t       0 kB\n"
        "VmData:\t      46 kB\n"
        "VmLib:\t      52 kB\n"
        "Threads:\t1\n");
}

TEST_CASE("which files are about the process's own memory") {
  HostPid self{12};
  auto maps = FindOwnFile("/proc/12/maps", self);
  CHECK(maps.file == OwnFile::kMaps);
  CHECK(maps.thread == 0);
  auto status = FindOwnFile("/proc/12/task/13/status", self);
  CHECK(status.file == OwnFile::kStatus);
  CHECK(status.thread == 13);
  for (const char* path :
       {"/proc/123/maps", "/proc/12/auxv", "/proc/12/mapss", "/proc/12/map",
        "/proc/12", "/proc/12/task/13", "/proc/12/task/x/maps",
        "/proc/12/task//maps", "/tmp/proc/12/maps", "/proc/13/task/12/maps",
        "/proc/12/maps (deleted)"}) {
    INFO(path);
    CHECK(FindOwnFile(path, self).file == OwnFile::kNone);
  }
}

}  // namespace
}  // namespace ssi
