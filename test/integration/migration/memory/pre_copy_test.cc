// Tests pre-copy to both kinds of receiver, with a child that maps, writes,
// discards and unmaps memory at random while its pages are being sent.
#include "migration/memory/pre_copy.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <functional>
#include <future>
#include <random>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "checkpoint/memory/job_pre_copy.h"
#include "migration/memory/page_writer.h"
#include "migration/memory/soft_dirty.h"
#include "process/memory/memory_runs.h"
#include "support/child.h"
#include "support/environment.h"
#include "support/seed.h"
#include "unit/proto/support.h"

namespace ssi::memory {
namespace {

constexpr std::size_t kSlot = std::size_t{2} << 20;
constexpr std::size_t kSlots = 24;
// Far from all other mappings, so that this process can use the same addresses.
constexpr MemoryRun kArena{0x1000'0000'0000, (kSlots * kSlot)};

std::byte* At(std::uint64_t address) {
  return reinterpret_cast<std::byte*>(address);  // NOLINT: a chosen address
}

void MapAnew(const MemoryRun& run, int flags = 0) {
  (void)::mmap(At(run.address), run.size, PROT_READ | PROT_WRITE,
               MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | flags, -1, 0);
}

void Pause() {
  (void)::raise(SIGSTOP);
}

std::byte* SlotAt(std::size_t slot) {
  return At(kArena.address + slot * kSlot);
}

void DiscardAndRead(std::byte* at, std::size_t size) {
  ::madvise(at, size, MADV_DONTNEED);
  [[maybe_unused]] const std::byte read = *static_cast<volatile std::byte*>(at);
}

// Moves a whole page table.
void MoveSlot(std::size_t from, std::size_t to) {
  ::mremap(SlotAt(from), kSlot, kSlot, MREMAP_MAYMOVE | MREMAP_FIXED,
           SlotAt(to));
  MapAnew({kArena.address + from * kSlot, kSlot});
}

void ClearOwnBits() {
  (void)WriteProcFile("/proc/self/clear_refs", "4");
}

// The best tracking that this kernel has, or that of RHEL 9.
const char* EachKernel() {
  return GENERATE(as<const char*>(), "", "rhel9");
}

[[noreturn]] void ChangeMemoryForEver(unsigned seed) {
  std::mt19937 random(seed);
  std::array<bool, kSlots> is_unmapped{};
  for (;;) {
    const std::size_t slot = random() % kSlots;
    const std::uint64_t start = kArena.address + slot * kSlot;
    const std::size_t offset = random() % (kSlot / kPageSize) * kPageSize;
    const std::size_t size =
        std::min(kSlot - offset, (1 + random() % 20) * kPageSize);
    const std::uint64_t choice = random() % 400;
    if (std::exchange(is_unmapped.at(slot), false)) {
      MapAnew({start, kSlot});
    } else if (choice == 0) {
      is_unmapped.at(slot) = ::munmap(At(start), kSlot) == 0;
    } else if (choice == 1) {
      MoveSlot(slot, (slot + 1) % kSlots);
    } else if (choice < 50) {
      DiscardAndRead(At(start + offset), size);
    } else {
      std::memset(At(start + offset),
                  choice < 150 ? 0 : static_cast<int>(choice), size);
    }
  }
}

// The child, already tracked and stopped, and a connection to a receiver in
// this process.
class Source {
 public:
  explicit Source(const std::function<void()>& program) : pid_{::fork()} {
    if (Raw(pid_) == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      MapAnew(kArena);
      for (std::size_t slot = 0; slot < kSlots; ++slot) {
        std::memset(SlotAt(slot), static_cast<int>(slot) + 1, kSlot);
      }
      Pause();
      program();
      Pause();
      ::_exit(0);
    }
    ::waitpid(Raw(pid_), nullptr, WUNTRACED);
    REQUIRE(checkpoint::TrackDirtyPages(sender, {pid_}));
    std::tie(out, in) = Connect();
    MapAnew(kArena);
  }
  ~Source() {
    ::kill(Raw(pid_), SIGKILL);
    ::waitpid(Raw(pid_), nullptr, 0);
    ::munmap(At(kArena.address), kArena.size);
  }
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;
  Source(Source&&) = delete;
  Source& operator=(Source&&) = delete;

  using Stream = std::unique_ptr<proto::BulkStream>;
  static std::pair<Stream, Stream> Connect() {
    auto [near, far] = proto::test::TcpPair();
    Stream client =
        *proto::BulkStream::Client(std::move(near), proto::test::TestContext());
    Stream server =
        *proto::BulkStream::Server(std::move(far), proto::test::TestContext());
    auto accepted = std::async([&server] { return server->Handshake(); });
    REQUIRE(client->Handshake());
    REQUIRE(accepted.get());
    return {std::move(client), std::move(server)};
  }

  [[nodiscard]] HostPid pid() const { return pid_; }
  void Resume() const { ::kill(Raw(pid_), SIGCONT); }
  void SignalAndAwaitStop(int signal) const {
    ::kill(Raw(pid_), signal);
    ::waitpid(Raw(pid_), nullptr, WUNTRACED);
  }
  [[nodiscard]] std::vector<Vma> ArenaMappings() const {
    std::vector<Vma> vmas = *ReadVmas(pid_);
    std::erase_if(vmas, [](const Vma& vma) {
      return vma.start - kArena.address >= kArena.size;
    });
    return vmas;
  }
  // Counts the child's pages that differ from those at the same address here.
  [[nodiscard]] int CountDifferences(const std::vector<Vma>& vmas) const {
    int count = 0;
    std::vector<std::byte> page(kPageSize);
    for (const Vma& vma : vmas) {
      for (std::uint64_t at = vma.start; at < vma.end; at += kPageSize) {
        if (!ReadMemory(pid_, RemoteAddr{at}, page) ||
            std::memcmp(page.data(), At(at), kPageSize) != 0) {
          UNSCOPED_INFO(fmt::format(
              "{:#x} of {:#x}-{:#x} has {}, not {}", at, vma.start, vma.end,
              static_cast<int>(*At(at)), static_cast<int>(page[0])));
          ++count;
        }
      }
    }
    return count;
  }

  PreCopySender sender;
  Stream out;
  Stream in;

 private:
  HostPid pid_;
};

// After the rounds, `signal` must lead to a stop of the child.
void CheckSentAsJob(
    Source& source, int rounds, int signal,
    const std::function<void()>& between_rounds = [] {}) {
  MemoryReceiver receiver(4 * kArena.size);
  auto received = std::async([&] { return receiver.Receive(*source.in); });
  for (int round = 0; round < rounds; ++round) {
    if (round > 0) {
      between_rounds();
    }
    CHECK(source.sender.SendRound(*source.out));
  }
  CHECK(source.sender.outcome().sent > 0);
  source.SignalAndAwaitStop(signal);
  const auto vmas = source.ArenaMappings();
  CHECK(source.sender.Settle(source.pid()));
  CHECK(source.sender.SendRest(*source.out));
  REQUIRE(received.get());
  // The target is a child too, because the source's heap is sent as well.
  const HostPid target{::fork()};
  if (Raw(target) == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)::raise(SIGSTOP);
  }
  ::waitpid(Raw(target), nullptr, WUNTRACED);
  CHECK(receiver.PutInto({{HomePid{Raw(source.pid())}, target}}));
  CHECK(ReadMemory(target, RemoteAddr{kArena.address},
                   {At(kArena.address), kArena.size}));
  ::kill(Raw(target), SIGKILL);
  ::waitpid(Raw(target), nullptr, 0);
  INFO(source.sender.outcome().Describe());
  CHECK(source.CountDifferences(vmas) == 0);
}

TEST_CASE("a whole job's receiver gets the memory as it was at the freeze") {
  const test::Environment kernel("SSI_PROBE", EachKernel());
  const unsigned seed = test::TestSeed() + GENERATE(range(0U, 8U));
  INFO("seed " << seed);
  Source source([seed] { ChangeMemoryForEver(seed); });
  source.Resume();
  CheckSentAsJob(source, 1 + static_cast<int>(seed % 4), SIGSTOP);
}

void ChangeWithoutStores() {
  DiscardAndRead(SlotAt(0), kPageSize);
  DiscardAndRead(SlotAt(1), kSlot);
  MoveSlot(2, 3);
  ::madvise(SlotAt(5), kSlot, MADV_FREE);
  ::madvise(SlotAt(5), kSlot, MADV_PAGEOUT);
  ::madvise(SlotAt(5), kSlot, MADV_POPULATE_READ);
  (void)::getentropy(SlotAt(6), 8);
}

void StoreAroundOtherCalls() {
  ::mprotect(SlotAt(0), kSlot, PROT_READ);
  ::mprotect(SlotAt(0), kSlot, PROT_READ | PROT_WRITE);
  *SlotAt(0) = *SlotAt(1) = *SlotAt(2) = std::byte{99};
  ::madvise(SlotAt(1), 2 * kSlot, MADV_PAGEOUT);  // if there is swap space
  ::madvise(SlotAt(1), kSlot, MADV_POPULATE_READ);
  if (::fork() == 0) {
    ::_exit(0);
  }
  ::wait(nullptr);
  *SlotAt(3) = std::byte{99};
  MapAnew({kArena.address + kArena.size, kSlot});
  ::munmap(SlotAt(kSlots), kSlot);
}

TEST_CASE("after the last round, all changes and little else are sent") {
  const test::Environment kernel("SSI_PROBE", EachKernel());
  Source source(GENERATE(&ChangeWithoutStores, &StoreAroundOtherCalls));
  CheckSentAsJob(source, 2, SIGCONT);
  const PreCopyOutcome& outcome = source.sender.outcome();
  CHECK(outcome.sent < kArena.size * 3 / 2);
  CHECK((!HasSoftDirtyBits() || outcome.compared < kArena.size / 2));
}

// The second move merges the two slots again, which ends the tracking of both.
void StoreTwiceAfterMoves() {
  MoveSlot(2, 3);
  Pause();
  MoveSlot(1, 2);
  *SlotAt(2) = *SlotAt(3) = std::byte{98};
  Pause();
  *SlotAt(2) = *SlotAt(3) = std::byte{99};
}

TEST_CASE("memory that mremap has moved is tracked again") {
  const test::Environment kernel("SSI_PROBE", EachKernel());
  Source source(StoreTwiceAfterMoves);
  CheckSentAsJob(source, 3, SIGCONT,
                 [&source] { source.SignalAndAwaitStop(SIGCONT); });
}

TEST_CASE("a process that computes with O_DIRECT in use is sent only once") {
  const test::Environment kernel("SSI_PROBE", EachKernel());
  std::array<int, 2> ends{};
  REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
  const UniqueFd reader(ends[0]);
  const UniqueFd writer(ends[1]);
  REQUIRE(::fcntl(reader.get(), F_SETFL, O_DIRECT) == 0);
  Source source([] {
    for (unsigned count = 0;; ++count) {
      *static_cast<volatile std::byte*>(SlotAt(0)) =
          static_cast<std::byte>(count);
    }
  });
  source.Resume();
  CHECK(IsWorthPreCopy(source.pid()));
  CheckSentAsJob(source, 2, SIGSTOP);
  CHECK(source.sender.outcome().sent < kArena.size * 3 / 2);
}

TEST_CASE("a program cannot hide a store by clearing its soft-dirty bits") {
  const test::Environment kernel("SSI_PROBE", "rhel9");
  Source source([] {
    *SlotAt(4) = std::byte{99};
    ClearOwnBits();
  });
  CheckSentAsJob(source, 1, SIGCONT);
}

TEST_CASE("a program that uses its soft-dirty bits keeps them") {
  if (!HasSoftDirtyBits()) {
    test::SkipTest("this kernel has no soft-dirty bits");
  }
  const test::Environment kernel("SSI_PROBE", "rhel9");
  const bool has_cleared = GENERATE(true, false);
  Source source([has_cleared] {
    has_cleared ? ClearOwnBits()
                : (void)::open("/proc/self/clear_refs", O_WRONLY | O_CLOEXEC);
    *SlotAt(0) = std::byte{99};
    Pause();
  });
  source.SignalAndAwaitStop(SIGCONT);
  CheckSentAsJob(source, 1, SIGCONT);
  CHECK(IsSoftDirty(source.pid(), kArena.address));
}

// Does what a guest's supervisor does, in this process.
Status ReceiveInStagingArea(proto::BulkStream& stream) {
  std::vector<std::byte> buffer;
  SSI_ASSIGN(const Record first, ReadRecord(stream, buffer));
  SSI_ASSIGN(const PreCopy offer, ParseStagingRecord(first.payload));
  const MemoryRun whole = offer.staging.Whole();
  MapAnew(whole, MAP_NORESERVE);
  SSI_ASSIGN(const Staged staged,
             ReadPreCopy(stream, offer.staging, HostPid{::getpid()}));
  for (const MemoryRun& area : staged.areas) {
    const std::uint64_t from =
        offer.staging.PartContaining(area)->StagedAddressOf(area.address);
    std::memcpy(At(area.address), At(from), area.size);
  }
  for (const MemoryRun& run : staged.stale) {
    std::memset(At(run.address), 0, run.size);
  }
  ::munmap(At(whole.address), whole.size);
  return {};
}

TEST_CASE(
    "a staging area and the image give the memory as it was at the freeze") {
  const test::Environment kernel("SSI_PROBE", EachKernel());
  const unsigned seed = test::TestSeed() + GENERATE(range(0U, 8U));
  INFO("seed " << seed);
  Source source([seed] { ChangeMemoryForEver(seed); });
  source.Resume();
  auto received = std::async([&] {
    Status status = ReceiveInStagingArea(*source.in);
    if (!status) {
      source.out->Interrupt();  // or the sender would wait for ever
    }
    return status;
  });
  CHECK(source.sender.SendToStagingArea(*source.out));
  source.SignalAndAwaitStop(SIGSTOP);
  const auto vmas = source.ArenaMappings();
  CapturedProcess captured;
  DirtyPageTracker::Pages populated;
  for (const Vma& vma : vmas) {
    captured.image.areas.emplace_back().vma = vma;
    CHECK(DirtyPageTracker(source.pid()).Look(vma, populated));
  }
  captured.memory.contents = populated.contents;
  const auto rest = source.sender.EndStaging(*source.out, captured);
  if (source.sender.outcome().rounds == 0) {
    source.in->Interrupt();  // no staging area was offered
  }
  REQUIRE(received.get().has_value() == (source.sender.outcome().rounds != 0));
  REQUIRE(rest);
  PageReader reader(source.pid(), *rest);
  while (const auto batch = reader.Next().value()) {
    REQUIRE(PageWriter(HostPid{::getpid()}).Write(batch->runs, batch->data));
  }
  CHECK(source.CountDifferences(vmas) == 0);
}

TEST_CASE("a stream that is cut in or after any record is not complete") {
  const std::size_t whole = GENERATE(range(0UL, 4UL));
  const std::size_t more = GENERATE(0UL, 3UL, 12UL);
  const std::vector<std::byte> page(kPageSize, std::byte{1});
  const std::vector<MemoryRun> runs = {{kArena.address, kPageSize}};
  auto [out, in] = Source::Connect();
  const std::array types = {RecordType::kUnmapped, RecordType::kPages,
                            RecordType::kPopulated};
  for (const RecordType type : std::span(types).first(whole)) {
    REQUIRE((type == RecordType::kPages
                 ? WritePages(*out, HomePid{7}, {runs, page})
                 : WriteRunRecords(*out, type, HomePid{7}, runs)));
  }
  const std::array<std::uint32_t, 3> part = {4, 5000, 7};
  REQUIRE(out->Write(BytesOf(part).first(more)));
  auto received = std::async(
      [&in = in] { return MemoryReceiver(kArena.size).Receive(*in); });
  out.reset();
  const Status status = received.get();
  REQUIRE_FALSE(status);
  CHECK(status.error().code == ErrorCode::kGone);
}

}  // namespace
}  // namespace ssi::memory
