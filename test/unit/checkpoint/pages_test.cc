// Tests the page store: what it writes, what it keeps, and what survives a
// crash, a full disk and damage.
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <set>

#include <catch2/catch.hpp>
#include <xxhash.h>

#include "checkpoint/pages/compaction.h"
#include "checkpoint/pages/page_pipeline.h"
#include "checkpoint/pages/page_reader.h"
#include "checkpoint/store/store.h"
#include "process/kernel.h"
#include "support/child.h"
#include "support/seed.h"
#include "support/small_disk.h"

namespace ssi::checkpoint {
namespace {

namespace fs = std::filesystem;

constexpr const char* kImage = "criu/pages-1.img";

// Incompressible memory that changes at random.
class Memory {
 public:
  explicit Memory(std::size_t pages) : bytes(pages * kPageSize, '\0') {
    for (std::size_t page = 0; page < pages; ++page) {
      Rewrite(page);
    }
  }
  void Rewrite(std::size_t page) {
    for (std::size_t at = 0; at < kPageSize; at += sizeof(std::uint64_t)) {
      const std::uint64_t word = random();
      std::memcpy(&bytes[page * kPageSize + at], &word, sizeof word);
    }
  }
  void Change(std::size_t pages) {
    while (pages-- > 0) {
      Rewrite(random() % (bytes.size() / kPageSize));
    }
  }

  std::mt19937_64 random{test::TestSeed()};
  std::string bytes;
};

Result<PageCost> Save(Store& store, const std::string& bytes,
                      unsigned keep = 2) {
  SSI_ASSIGN(Draft draft, store.Begin());
  SSI_TRY(draft.pages().BeginFile(kImage));
  SSI_TRY(draft.pages().Add(std::as_bytes(std::span(bytes))));
  SSI_TRY(draft.Finish({}));
  store.BuildOn(draft.target());
  SSI_TRY(store.Prune(keep));
  return draft.pages().cost();
}

Result<std::string> Load(const std::string& checkpoint) {
  SSI_ASSIGN(const Manifest manifest, ReadManifestIn(checkpoint));
  SSI_TRY(CheckCheckpoint(checkpoint, manifest));
  SSI_ASSIGN(PageReader reader, PageReader::Open(checkpoint, manifest));
  const PagedFile& file = reader.files().at(kImage);
  std::string bytes(file.size, '\0');
  const PageReader::Request whole{
      &file, {0, file.size}, [&bytes](std::uint64_t at, auto part) {
        std::memcpy(&bytes[at], part.data(), part.size());
        return Status();
      }};
  SSI_TRY(reader.ReadInParallel({&whole, 1}));
  return bytes;
}

bool NewestIs(const Store& store, const std::string& bytes) {
  return Load(store.PathOf(store.Numbers().value().back())) == bytes;
}

std::map<ino_t, double> SizesBelow(const std::string& directory) {
  std::map<ino_t, double> sizes;
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    if (struct stat info{};
        ::stat(entry.path().c_str(), &info) == 0 && S_ISREG(info.st_mode)) {
      sizes[info.st_ino] = static_cast<double>(info.st_size);
    }
  }
  return sizes;
}

double BytesBelow(const std::string& directory) {
  double sum = 0;
  for (const auto& [inode, size] : SizesBelow(directory)) {
    sum += size;
  }
  return sum;
}

std::string FirstPackOf(const Store& store, unsigned number) {
  return PathOfPack(store.PathOf(number), store.Read(number).value().packs(0));
}

TEST_CASE("a checkpoint writes only the pages that are new") {
  const test::TemporaryDirectory directory;
  Store store = Store::OpenToWrite(directory.path()).value();
  Memory memory(100);
  const std::string first = memory.bytes + std::string(10 * kPageSize, '\0') +
                            memory.bytes + "the end";
  CHECK(Save(store, first).value().new_bytes == 101 * kPageSize);
  memory.Rewrite(7);
  const std::string second = std::string(kPageSize, '\0') + memory.bytes;
  CHECK(Save(store, second).value().new_bytes == kPageSize);
  CHECK((Load(store.PathOf(1)) == first));
  CHECK(NewestIs(store, second));
  CHECK(test::ReadAllOf(store.PathOf(2) + "/manifest")
            .starts_with("ssi-checkpoint 5 "));

  const test::TemporaryDirectory copy;
  fs::copy(store.PathOf(2), copy.path(), fs::copy_options::recursive);
  REQUIRE(store.Prune(0));
  CHECK((Load(copy.path()) == second));
  CHECK(BytesBelow(directory.path()) < 100);
}

TEST_CASE("a hundred checkpoints stay small, and so does their store") {
  const test::TemporaryDirectory directory;
  const std::string said = test::OnSmallDisk(directory.path(), "size=64m", [&] {
    Store store = Store::OpenToWrite(directory.path()).value();
    Memory memory(2000);
    const auto size = static_cast<double>(memory.bytes.size());
    (void)Save(store, memory.bytes);
    double written = 0;
    for (int round = 1; round <= 100; ++round) {
      memory.Change(20);
      written += static_cast<double>(Save(store, memory.bytes)->new_bytes);
      const auto packs = store.Read(store.Numbers()->back())->packs().size();
      if (std::cmp_greater(packs, kMaxPacks) ||
          (round % 10 == 0 && !NewestIs(store, memory.bytes))) {
        return fmt::format("wrong in round {}", round);
      }
    }
    return fmt::format("{:.3f} {:.2f}", written / 100 / size,
                       BytesBelow(directory.path()) / size);
  });
  INFO(said);
  CHECK(std::stod(said) < 0.03);
  CHECK(std::stod(said.substr(said.find(' '))) < 1.7);
}

// Stretches of new, repeated, compressible and empty pages, and a part of one.
std::string MixedPages(Memory& memory) {
  std::string bytes;
  while (bytes.size() < memory.bytes.size()) {
    const std::size_t size = (1 + memory.random() % 100) * kPageSize;
    const std::size_t at =
        PageDown(memory.random() % (memory.bytes.size() - size));
    std::string part = memory.bytes.substr(at, size);
    if (const auto kind = memory.random() % 4; kind < 2) {
      for (char& byte : part) {
        byte = static_cast<char>(byte & (kind == 0 ? 0 : 3));
      }
    }
    bytes += part;
  }
  return bytes + "the end";
}

std::size_t DistinctPagesIn(std::string_view bytes,
                            std::set<std::string>& known) {
  const std::size_t before = known.size();
  for (std::size_t at = 0; at < bytes.size(); at += kPageSize) {
    known.emplace(bytes.substr(at, kPageSize));
  }
  return known.size() - before;
}

TEST_CASE("several threads store each new page once") {
  const test::TemporaryDirectory directory;
  const std::size_t threads = GENERATE(2U, 7U);
  fs::create_directory(directory.path() + "/" + kPagesName);
  Memory memory(4000);
  const std::string bytes = MixedPages(memory);
  const PageSource source = [&bytes](std::uint64_t at, auto out) {
    std::memcpy(out.data(), &bytes[at], out.size());
    return Status();
  };
  PagePipeline pipeline(directory.path(), {});
  PageCost cost;
  const PageRuns runs =
      pipeline.Store({source, bytes.size(), Pace::kThorough, threads}, cost)
          .value();
  // Any zstd decoder reads the frames, also the raw ones.
  std::map<std::uint32_t, std::string> stored;
  const std::vector<IndexedPack> packs = pipeline.Finish().value();
  for (const auto& [pack, numbers] : packs) {
    std::string pages(numbers.size() * kPageSize, '\0');
    const std::string file =
        test::ReadAllOf(PathOfPack(directory.path(), pack));
    REQUIRE(ZSTD_decompress(pages.data(), pages.size(), file.data(),
                            pack.frames_size()) == pages.size());
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      stored[numbers[i]] = pages.substr(i * kPageSize, kPageSize);
    }
  }
  std::string read(PageUp(bytes.size()), '\0');
  for (const PageRun& run : runs) {
    for (std::uint32_t i = 0; i < run.count; ++i) {
      read.replace((run.at + i) * kPageSize, kPageSize,
                   stored.at(run.first + i));
    }
  }
  CHECK(read.starts_with(bytes));
  std::set known{std::string(kPageSize, '\0')};
  CHECK(DistinctPagesIn(bytes, known) == stored.size());
  CHECK(cost.new_bytes == stored.size() * kPageSize);
}

TEST_CASE("checkpoints that all CPUs have written build on each other") {
  const test::TemporaryDirectory directory;
  Store store = Store::OpenToWrite(directory.path()).value();
  Memory memory(4000);
  for (int round = 0; round < 4; ++round) {
    const std::string bytes = MixedPages(memory);
    Draft draft = store.Begin().value();
    draft.pages().UseAllCpus();
    REQUIRE(draft.pages().BeginFile(kImage));
    REQUIRE(draft.pages().Add(std::as_bytes(std::span(bytes))));
    REQUIRE(draft.Finish({}));
    store.BuildOn(draft.target());
    CHECK(NewestIs(store, bytes));
    memory.Change(200);
  }
}

TEST_CASE("the hashes do not depend on the CPU") {
  const Memory memory(kFramePages);
  const auto bytes = std::as_bytes(std::span(memory.bytes));
  const XXH128_hash_t plain = XXH3_128bits(bytes.data(), kPageSize);
  CHECK(PageHash::Of(bytes.first(kPageSize)) ==
        PageHash{plain.low64, plain.high64});
  CHECK(ChecksumInPack(bytes.subspan(3)) ==
        XXH3_64bits(&bytes[3], bytes.size() - 3));
}

TEST_CASE("an error of one thread fails the save") {
  const test::TemporaryDirectory directory;
  fs::create_directory(directory.path() + "/" + kPagesName);
  constexpr std::uint64_t kSize = 64 << 20;
  const PageSource source = [](std::uint64_t at, auto /*out*/) {
    return at == kSize / 2 ? FailErrno(EIO, "read") : Status();
  };
  PagePipeline pipeline(directory.path(), {});
  PageCost cost;
  const auto stored = pipeline.Store({source, kSize, Pace::kThorough, 4}, cost);
  REQUIRE_FALSE(stored);
  CHECK(stored.error().sys_errno == EIO);
}

TEST_CASE("pages are compressed if that saves time or much space") {
  using namespace std::chrono_literals;
  CHECK_FALSE(IsWorthCompressing({100'000, 94'000, 200us, 1}));
  CHECK(IsWorthCompressing({100'000, 94'000, 200us, 50}));
  CHECK(IsWorthCompressing({100'000, 60'000, 200us, 1}));
  CHECK_FALSE(IsWorthCompressing({100'000, 100'012, 200us, 50}));

  // It notices when the data changes.
  FrameEncoder encoder;
  const auto frame = std::make_unique<FrameBuffer>();
  std::memcpy(frame->pages().data(), Memory(kFramePages).bytes.data(),
              kFrameBytes);
  const auto bytes_for = [&](int frames) {
    std::size_t bytes = 0;
    while (frames-- > 0) {
      bytes += encoder.Encode(*frame, kFrameBytes, Pace::kThorough)->size();
    }
    return bytes;
  };
  CHECK(bytes_for(300) == 300 * (kRawHeaderSize + kFrameBytes));
  std::ranges::fill(frame->pages(), std::byte{1});
  CHECK(bytes_for(1000) < 130 * kFrameBytes);
}

TEST_CASE("packs that are mostly unused or days old are not reused") {
  using namespace std::chrono_literals;
  Manifest manifest;
  for (const auto& [used, age] :
       {std::pair{50U, 0h}, {49U, 0h}, {100U, 73h}, {100U, 71h}}) {
    PagePack& pack = *manifest.add_packs();
    pack.set_id(static_cast<std::uint64_t>(manifest.packs_size()));
    pack.set_pages(100);
    pack.set_used_pages(used);
    pack.set_written_at(Nanos(100h - age).count());
  }
  const auto packs = PacksToReuse(manifest, 100h);
  REQUIRE(packs.size() == 2);
  CHECK((packs[0].id() == 1 && packs[1].id() == 4));
}

TEST_CASE("a pack that is gone or cut short is written again") {
  const test::TemporaryDirectory directory;
  Store store = Store::OpenToWrite(directory.path()).value();
  const Memory memory(100);
  REQUIRE(Save(store, memory.bytes));
  if (GENERATE(true, false)) {
    fs::remove(FirstPackOf(store, 1));
  } else {
    fs::resize_file(FirstPackOf(store, 1), 1000);
  }
  CHECK_FALSE(Load(store.PathOf(1)));
  CHECK(Save(store, memory.bytes).value().new_bytes == memory.bytes.size());
  CHECK(NewestIs(store, memory.bytes));
}

TEST_CASE("a flipped bit is found, or does no harm") {
  const test::TemporaryDirectory directory;
  Store store = Store::OpenToWrite(directory.path()).value();
  Memory memory(70);
  REQUIRE(Save(store, memory.bytes));
  memory.Change(5);
  REQUIRE(Save(store, memory.bytes));
  const Manifest manifest = store.Read(2).value();
  const std::string path = GENERATE(true, false)
                               ? FirstPackOf(store, 2)
                               : store.PathOf(2) + "/pages/map.zst";
  const std::string original = test::ReadAllOf(path);
  const std::size_t hashes =
      path.ends_with(".pack") ? 70 * sizeof(PageHash) : 0;
  for (int i = 0; i < 100; ++i) {
    // Every other one is near the end, where the table and the hashes are.
    const std::size_t at =
        original.size() - 1 -
        memory.random() % std::min<std::size_t>(original.size(),
                                                i % 2 == 0 ? 1200 : SIZE_MAX);
    std::string damaged = original;
    damaged[at] = static_cast<char>(damaged[at] ^ 1 << i % 8);
    std::ofstream(path, std::ios::binary) << damaged;
    INFO("byte " << at << " of " << path);
    const Status checked = store.CheckFiles(2, manifest);
    if (at < original.size() - hashes) {
      REQUIRE_FALSE(checked);
      CHECK(checked.error().message == path + " is damaged");
    } else {
      CHECK(NewestIs(store, memory.bytes));
    }
  }
}

TEST_CASE("a file with holes is stored and extracted without them") {
  const test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/sparse";
  constexpr std::uintmax_t kHole = std::uintmax_t{64} << 30;
  std::ofstream(path) << "first";
  fs::resize_file(path, kHole + 5);
  std::ofstream(path, std::ios::app) << "last";
  fs::resize_file(path, 2 * kHole + 1);
  const Store store = Store::OpenToWrite(directory.path() + "/c").value();
  Draft draft = store.Begin().value();
  REQUIRE(draft.pages().AddFile("files/0", path, Pace::kHurried));
  REQUIRE(draft.Finish({}));
  CHECK(draft.pages().cost().new_bytes == 2 * kPageSize);
  auto reader = PageReader::Open(store.PathOf(1), store.Read(1).value());
  REQUIRE(reader.value().Extract("files/0", path + "2"));
  CHECK(fs::file_size(path + "2") == 2 * kHole + 1);
  std::ifstream copy(path + "2");
  std::string words(10, '\0');
  copy.read(words.data(), 5).seekg(kHole + 4).read(&words[5], 5);
  CHECK(words == std::string("first\0last", 10));
}

// Returns false if `work` has ended before its system call number `step`.
bool KillAtStep(int step, const std::function<void()>& work) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::ptrace(PTRACE_TRACEME, 0, 0, 0);
    (void)::raise(SIGSTOP);
    work();
    ::_exit(0);
  }
  int status = 0;
  for (int stops = 2 * step;
       ::waitpid(child, &status, 0) == child && WIFSTOPPED(status); --stops) {
    stops > 0 ? ::ptrace(PTRACE_SYSCALL, child, 0, 0) : ::kill(child, SIGKILL);
  }
  return WIFSIGNALED(status);
}

// The next checkpoint of this store reuses one pack, rewrites one that is
// mostly unused, and displaces the oldest checkpoint.
struct AboutToCompact {
  explicit AboutToCompact(const std::string& directory)
      : store(Store::OpenToWrite(directory).value()) {
    (void)Save(store, memory.bytes);
    for (std::size_t page = 0; page < 60; ++page) {
      memory.Rewrite(page);
    }
    (void)Save(store, memory.bytes);
    before = memory.bytes;
    memory.Change(3);
  }

  [[nodiscard]] bool IsWhole() const {
    const auto numbers = store.Numbers().value();
    return NewestIs(store, numbers.back() > 2 ? memory.bytes : before) &&
           std::ranges::all_of(numbers, [this](unsigned number) {
             return Load(store.PathOf(number)).has_value();
           });
  }

  Store store;
  Memory memory{100};
  std::string before;
};

TEST_CASE("a writer that is killed at any step leaves whole checkpoints") {
  const test::TemporaryDirectory directory;
  const std::string said = test::OnSmallDisk(directory.path(), "size=8m", [&] {
    for (int step = 0;; ++step) {
      fs::remove_all(directory.path() + "/c");
      AboutToCompact job(directory.path() + "/c");
      const auto save = [&job] {
        return Save(job.store, job.memory.bytes);
      };
      if (!KillAtStep(step, save)) {
        return std::string(step > 50 && job.IsWhole() ? "whole" : "too few");
      }
      if (!job.IsWhole() || !save() || !job.IsWhole() ||
          BytesBelow(directory.path()) > 220 * kPageSize) {
        return fmt::format("wrong after step {}", step);
      }
    }
  });
  CHECK(said == "whole");
}

TEST_CASE("a disk that is full at any step leaves whole checkpoints") {
  const test::TemporaryDirectory directory;
  const std::string said = test::OnSmallDisk(directory.path(), "size=1m", [&] {
    AboutToCompact job(directory.path() + "/c");
    const std::string filler = directory.path() + "/filler";
    std::ofstream(filler) << std::string(1 << 20, 'x');
    for (int failures = 0;; ++failures) {
      const auto saved = Save(job.store, job.memory.bytes);
      if (!job.IsWhole() || (!saved && saved.error().sys_errno != ENOSPC)) {
        return fmt::format("wrong with {} pages free", failures);
      }
      if (saved) {
        return std::string(failures > 40 ? "whole" : "too few");
      }
      fs::resize_file(filler, fs::file_size(filler) - kPageSize);
    }
  });
  CHECK(said == "whole");
}

}  // namespace
}  // namespace ssi::checkpoint
