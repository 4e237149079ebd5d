#include "migration/memory/page_hashes.h"

#include <algorithm>

#include "base/clock.h"
#include "base/ids.h"
#include "migration/memory/page_writer.h"
#include "migration/memory/records.h"
#include "process/memory/memory_runs.h"

namespace ssi::memory {

namespace {

// Memory covered by one kPageHashes record, each of which costs a round trip.
constexpr std::uint64_t kBytesPerHashBatch = std::uint64_t{32} << 20;
constexpr std::size_t kPiece = PageReader::kBatchSize;

// Hashes the pages of `runs`. Skips zero pages, which are never sent, and pages
// that have just been unmapped.
std::vector<PageHash> HashPages(HostPid from,
                                const std::vector<MemoryRun>& runs,
                                std::uint64_t seed) {
  std::vector<PageHash> hashes;
  std::vector<std::byte> buffer(kPiece);
  for (const MemoryRun& run : runs) {
    for (std::uint64_t done = 0; done < run.size; done += kPiece) {
      const std::size_t size = ReadMemoryPrefix(
          from, RemoteAddr{run.address + done},
          std::span(buffer).first(std::min(kPiece, run.size - done)));
      for (std::size_t at = 0; at + kPageSize <= size; at += kPageSize) {
        const auto page = std::span(buffer).subspan(at, kPageSize);
        if (!IsZero(page)) {
          hashes.push_back(HashPage(run.address + done + at, page, seed));
        }
      }
    }
  }
  return hashes;
}

// Appends the pages that need not be sent.
Status ReadAnswer(proto::BulkStream& stream,
                  const std::vector<PageHash>& hashes,
                  std::vector<MemoryRun>& there, PageHashTable* matched) {
  std::vector<std::byte> buffer;
  SSI_ASSIGN(const Record answer, ReadRecord(stream, buffer));
  if (answer.type != RecordType::kAck ||
      answer.payload.size() != hashes.size()) {
    return Fail(ErrorCode::kProtocol, "bulk: no reply to page hashes");
  }
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    if (answer.payload[i] != std::byte{0}) {
      there.push_back({hashes[i].address, kPageSize});
      if (matched != nullptr) {
        matched->Add(hashes[i]);
      }
    }
  }
  return {};
}

class HashMatcher {
 public:
  HashMatcher(HostPid in, const StagingArea& retained,
              const StagingArea& targets)
      : in_(in),
        retained_(retained),
        targets_(targets),
        writer_(in),
        buffer_(kPiece) {}
  [[nodiscard]] std::uint64_t seed() const { return seed_; }

  Result<std::vector<std::byte>> Answer(std::span<const PageHash> hashes) {
    std::vector<std::byte> answers(hashes.size());
    for (std::size_t begin = 0, end = 0; begin < hashes.size(); begin = end) {
      do {
        ++end;
      } while (end < hashes.size() && (end - begin) * kPageSize < kPiece &&
               hashes[end].address == hashes[end - 1].address + kPageSize);
      SSI_TRY(Take(hashes.subspan(begin, end - begin),
                   std::span(answers).subspan(begin, end - begin)));
    }
    return answers;
  }

 private:
  // Compares consecutive pages and copies the matching ones in a single write.
  Status Take(std::span<const PageHash> hashes, std::span<std::byte> answers) {
    const MemoryRun run{hashes.front().address, hashes.size() * kPageSize};
    const StagingPart* from = retained_.PartContaining(run);
    const StagingPart* to = targets_.PartContaining(run);
    const auto pages = std::span(buffer_).first(run.size);
    if (from == nullptr || to == nullptr ||
        !ReadMemory(in_, RemoteAddr{from->StagedAddressOf(run.address)},
                    pages)) {
      return {};
    }
    bool is_any = false;
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      const auto page = pages.subspan(i * kPageSize, kPageSize);
      if (HashPage(hashes[i].address, page, seed_) == hashes[i]) {
        answers[i] = std::byte{1};
        is_any = true;
      } else {
        std::ranges::fill(page, std::byte{0});  // unsent pages are zero
      }
    }
    const MemoryRun place{to->StagedAddressOf(run.address), run.size};
    return is_any ? writer_.Write({&place, 1}, pages) : Status();
  }

  HostPid in_;
  const StagingArea& retained_;
  const StagingArea& targets_;
  PageWriter writer_;
  std::uint64_t seed_ = RandomId();
  std::vector<std::byte> buffer_;
};

}  // namespace

Result<std::vector<MemoryRun>> SendPageHashes(
    proto::BulkStream& stream, std::span<const std::byte> payload, HostPid from,
    const std::vector<MemoryRun>& pages, const std::atomic<bool>& enough,
    PageHashTable* matched) {
  if (payload.size() < sizeof(std::uint64_t)) {
    return Fail(ErrorCode::kProtocol, "bulk: no list of retained pages");
  }
  const std::uint64_t seed = ArrayOf<std::uint64_t>(payload).front();
  if (matched != nullptr) {
    *matched = PageHashTable(seed);
  }
  auto runs = IntersectRuns(
      pages, UniteRuns(ArrayOf<MemoryRun>(payload.subspan(sizeof seed)), {}));
  std::vector<MemoryRun> there;
  // The next batch is hashed while the receiver checks the previous one.
  std::vector<PageHash> last;
  std::size_t next = 0;
  do {
    std::vector<PageHash> hashes;
    while (hashes.empty() && next < runs.size() && !enough) {
      hashes = HashPages(from, PopRuns(runs, next, kBytesPerHashBatch), seed);
    }
    SSI_TRY(last.empty() ? Status() : ReadAnswer(stream, last, there, matched));
    last = std::move(hashes);
    SSI_TRY(WriteRecord(stream, RecordType::kPageHashes,
                        {std::as_bytes(std::span(last))}));
  } while (!last.empty());
  return UniteRuns(there, {});
}

Status MatchPageHashes(proto::BulkStream& stream, HostPid in,
                       const StagingArea& retained,
                       const StagingArea& targets) {
  if (retained.parts.empty()) {
    return {};
  }
  HashMatcher taker(in, retained, targets);
  const std::vector<MemoryRun> runs = retained.Runs();
  SSI_TRY(WriteRecord(stream, RecordType::kRetained,
                      {BytesOf(taker.seed()), std::as_bytes(std::span(runs))}));
  std::vector<std::byte> buffer;
  for (;;) {
    SSI_ASSIGN(const Record record, ReadRecord(stream, buffer));
    if (record.type != RecordType::kPageHashes) {
      return Fail(ErrorCode::kProtocol, "bulk: no page hashes");
    }
    if (record.payload.empty()) {
      return {};
    }
    SSI_ASSIGN(const auto answers,
               taker.Answer(ArrayOf<PageHash>(record.payload)));
    SSI_TRY(WriteRecord(stream, RecordType::kAck, {answers}));
  }
}

}  // namespace ssi::memory
