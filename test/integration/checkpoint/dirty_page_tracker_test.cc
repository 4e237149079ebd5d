#include "migration/memory/dirty_page_tracker.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <functional>
#include <utility>

#include <catch2/catch.hpp>

#include "checkpoint/processes/held_process.h"
#include "process/kernel.h"
#include "process/memory/page_scan.h"
#include "support/child.h"
#include "support/skipped.h"

namespace ssi::test {
namespace {

constexpr std::size_t kPages = 1024;

// A stopped child that takes one step each time it is resumed.
class SteppingChild {
 public:
  explicit SteppingChild(const std::vector<std::function<void()>>& steps)
      : pid_(::fork()) {
    if (pid_ == 0) {
      for (const auto& step : steps) {
        (void)::raise(SIGSTOP);
        step();
      }
      (void)::raise(SIGSTOP);
      ::_exit(0);
    }
    Await();
  }
  ~SteppingChild() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  SteppingChild(const SteppingChild&) = delete;
  SteppingChild& operator=(const SteppingChild&) = delete;
  SteppingChild(SteppingChild&&) = delete;
  SteppingChild& operator=(SteppingChild&&) = delete;

  [[nodiscard]] HostPid pid() const { return HostPid{pid_}; }
  void Step() const {
    ::kill(pid_, SIGCONT);
    Await();
  }
  [[nodiscard]] DirtyPageTracker Track() const {
    auto held = checkpoint::HeldProcess::Hold(pid());
    REQUIRE(held);
    auto tracker = DirtyPageTracker::Begin((*held)->calls(), pid());
    REQUIRE(tracker);
    return *std::move(tracker);
  }
  // The area that begins at `start`.
  [[nodiscard]] Vma AreaAt(const void* start) const {
    auto areas = ReadVmas(pid());
    REQUIRE(areas);
    const Vma* area = FindVma(*areas, reinterpret_cast<std::uint64_t>(start));
    REQUIRE(area != nullptr);
    return *area;
  }

 private:
  void Await() const {
    int status = 0;
    REQUIRE(::waitpid(pid_, &status, WUNTRACED) == pid_);
    REQUIRE(WIFSTOPPED(status));
  }

  pid_t pid_;
};

std::byte* Map(int protection) {
  void* made = ::mmap(nullptr, kPages * kPageSize, protection,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  REQUIRE(made != MAP_FAILED);
  return static_cast<std::byte*>(made);
}

// The first page and the count of each run.
using Pages = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
Pages InPages(const std::vector<MemoryRun>& runs, const Vma& area) {
  Pages pages;
  for (const auto& run : runs) {
    pages.emplace_back((run.address - area.start) / kPageSize,
                       run.size / kPageSize);
  }
  return pages;
}

Pages Taken(DirtyPageTracker& tracker, const Vma& area) {
  std::vector<MemoryRun> written;
  REQUIRE(tracker.Take(area, written));
  return InPages(written, area);
}

TEST_CASE("each dirty page is reported once") {
  std::byte* memory = Map(PROT_READ | PROT_WRITE);
  std::byte* other = Map(PROT_NONE);
  auto write = [](std::byte* where, std::size_t page) {
    where[page * kPageSize] = std::byte{1};
  };
  const SteppingChild child(
      {[&] {
         for (std::size_t page = 0; page < kPages; ++page) {
           write(memory, page);
         }
       },
       [&] {
         write(memory, 3);
         write(memory, 5);
         ::madvise(memory + 20 * kPageSize, 10 * kPageSize, MADV_DONTNEED);
         write(memory, 25);
       },
       [&] {
         ::mremap(memory, kPages * kPageSize, kPages * kPageSize,
                  MREMAP_MAYMOVE | MREMAP_FIXED, other);
       },
       [&] {
         write(other, 7);
       }});
  {
    DirtyPageTracker tracker = child.Track();
    if (!tracker.IsExact()) {
      test::MarkSkipped("this kernel does not tell what a process writes");
      return;
    }
    child.Step();
    CHECK(Taken(tracker, child.AreaAt(memory)) == Pages{{0, kPages}});
    CHECK(Taken(tracker, child.AreaAt(memory)).empty());
    child.Step();
    CHECK(Taken(tracker, child.AreaAt(memory)) ==
          Pages{{3, 1}, {5, 1}, {25, 1}});
    child.Step();
    const Pages all = {{0, 20}, {25, 1}, {30, kPages - 30}};
    CHECK(Taken(tracker, child.AreaAt(other)) == all);
    child.Step();
    const Vma area = child.AreaAt(other);
    DirtyPageTracker::Pages pages;
    REQUIRE(tracker.Look(area, pages));
    CHECK(InPages(pages.contents, area) == all);
    CHECK(InPages(pages.written, area) == Pages{{7, 1}});
    CHECK(area.Has(kVmaUserfault));
  }
  CHECK(!child.AreaAt(other).Has(kVmaUserfault));
  ::munmap(memory, kPages * kPageSize);
  ::munmap(other, kPages * kPageSize);
}

// As glibc 2.42 has one below each thread's stack.
TEST_CASE("a guard page is not reported as dirty") {
  std::byte* memory = Map(PROT_READ | PROT_WRITE);
  const SteppingChild child(
      {[&] {
         ::madvise(memory + 5 * kPageSize, kPageSize, kMadvGuardInstall);
         std::memset(memory, 1, 5 * kPageSize);
         std::memset(memory + 6 * kPageSize, 1, 3 * kPageSize);
       },
       [&] {
         memory[7 * kPageSize] = std::byte{2};
       }});
  {
    DirtyPageTracker tracker = child.Track();
    ScannedPages scanned;
    child.Step();
    const Vma area = child.AreaAt(memory);
    REQUIRE(PageScanner::Open(child.pid())->Scan(area, scanned));
    if (!tracker.IsExact() || scanned.guards.empty()) {
      SkipTest("this kernel does not tell what is a guard");
    }
    CHECK(Taken(tracker, area) == Pages{{0, 5}, {6, 3}});
    child.Step();
    DirtyPageTracker::Pages pages;
    REQUIRE(tracker.Look(area, pages));
    CHECK(InPages(pages.contents, area) == Pages{{0, 5}, {6, 3}});
    CHECK(InPages(pages.written, area) == Pages{{7, 1}});
    CHECK(Taken(tracker, area) == Pages{{7, 1}});
  }
  ::munmap(memory, kPages * kPageSize);
}

TEST_CASE("without kernel support all pages count as dirty") {
  ::setenv("SSI_PROBE", "-pagemap_scan", 1);
  std::byte* memory = Map(PROT_READ | PROT_WRITE);
  const SteppingChild child({[&] {
    memory[0] = memory[kPageSize * 9] = {};
  }});
  child.Step();
  DirtyPageTracker tracker = child.Track();
  ::unsetenv("SSI_PROBE");
  CHECK(!tracker.IsExact());
  const Vma area = child.AreaAt(memory);
  CHECK(Taken(tracker, area) == Pages{{0, 1}, {9, 1}});
  CHECK(Taken(tracker, area) == Pages{{0, 1}, {9, 1}});
  ::munmap(memory, kPages * kPageSize);
}

}  // namespace
}  // namespace ssi::test
