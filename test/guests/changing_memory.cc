// changing_memory slowly|briskly|fast: writes, discards, protects, moves and
// replaces some 48 MB of mappings, and tracks each page's contents. Prints a
// dot when ready, and after verifying everything on SIGUSR1. SIGUSR2 also
// rewrites everything. SIGTERM ends it.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>

#include <array>
#include <random>
#include <string_view>
#include <vector>

#include "guest.h"

namespace {

using Page = std::array<std::uint64_t, 512>;
constexpr std::size_t kPages = 1000;  // of an area, at first

struct Area {
  Page* pages = nullptr;
  std::vector<std::uint64_t> has;  // each word of each page
  [[nodiscard]] std::size_t size() const { return has.size() * sizeof(Page); }
};

volatile sig_atomic_t asked = 0;
volatile sig_atomic_t renews = 0;
volatile sig_atomic_t ended = 0;

void Write(Area& area, std::size_t page, std::uint64_t value) {
  area.pages[page].fill(value);
  area.has[page] = value;
}

void Fill(Area& area, std::uint64_t value) {
  for (std::size_t page = 0; page < area.has.size(); ++page) {
    Write(area, page, value + page);
  }
}

void Map(Area& area, int flags) {
  void* at = mmap(area.pages, area.size(), PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS | flags, -1, 0);
  SSI_TRUE(at != MAP_FAILED);
  area.pages = static_cast<Page*>(at);
  area.has.assign(area.has.size(), 0);
}

void Resize(Area& area, std::size_t pages) {
  void* at =
      mremap(area.pages, area.size(), pages * sizeof(Page), MREMAP_MAYMOVE);
  SSI_TRUE(at != MAP_FAILED);
  area.pages = static_cast<Page*>(at);
  area.has.resize(pages);
}

// Not by the program: by the kernel, or away by its supervisor.
void WriteByCall(Area& area, std::size_t page, std::uint64_t value) {
  int ends[2];
  SSI_OK(pipe2(ends, O_CLOEXEC));
  Page words;
  words.fill(value);
  SSI_EQ(write(ends[1], words.data(), sizeof words), sizeof words);
  SSI_EQ(read(ends[0], area.pages[page].data(), sizeof words), sizeof words);
  area.has[page] = value;
  close(ends[0]);
  close(ends[1]);
}

void Change(Area& area, std::mt19937_64& random) {
  const std::size_t page = random() % area.has.size();
  const std::uint64_t what = random() % 400;
  if (what == 0) {
    Map(area, MAP_FIXED);
    Fill(area, random());
  } else if (what == 1) {
    Resize(area, kPages + random() % 100);
  } else if (what < 20) {
    SSI_OK(mprotect(area.pages, area.size(), PROT_READ));
    SSI_OK(mprotect(area.pages, area.size(), PROT_READ | PROT_WRITE));
  } else if (what < 60) {
    SSI_OK(madvise(area.pages + page, sizeof(Page), MADV_DONTNEED));
    area.has[page] = 0;
  } else if (what < 120) {
    WriteByCall(area, page, random());
  } else {
    Write(area, page, what < 160 ? 0 : random());
  }
}

void Check(const Area& area) {
  for (std::size_t page = 0; page < area.has.size(); ++page) {
    for (const std::uint64_t word : area.pages[page]) {
      SSI_EQ(word, area.has[page]);
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view pace = argc > 1 ? argv[1] : "";
  const std::int64_t pause = pace == "slowly" ? 20'000'000 : 200'000;
  std::mt19937_64 random(static_cast<unsigned>(argc));
  std::array<Area, 12> areas;
  for (Area& area : areas) {
    area.has.resize(kPages);
    Map(area, 0);
    Fill(area, random());
  }
  (void)signal(SIGUSR1, [](int) { asked = 1; });
  (void)signal(SIGUSR2, [](int) { renews = 1; });
  (void)signal(SIGTERM, [](int) { ended = 1; });
  for (asked = 1; ended == 0;) {
    if (asked != 0) {
      asked = 0;
      for (Area& area : areas) {
        Check(area);
        if (renews != 0) {
          Fill(area, random());
        }
      }
      renews = 0;
      SSI_EQ(write(1, ".", 1), 1);
    }
    Area& area = areas[random() % areas.size()];
    pace == "fast" ? Fill(area, random()) : Change(area, random);
    for (const auto end = guest::Nanoseconds() + pause;
         guest::Nanoseconds() < end;) {
    }
  }
  return 0;
}
