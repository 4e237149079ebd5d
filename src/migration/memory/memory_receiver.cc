#include "migration/memory/memory_receiver.h"

#include <algorithm>
#include <functional>
#include <thread>

#include "base/parallel.h"

namespace ssi::memory {

namespace {

// Pages of one process that come from one chunk.
struct Piece {
  HostPid process{};
  const MemoryStore::Chunk* chunk = nullptr;
  std::uint64_t start = 0;      // of the chunk
  std::vector<MemoryRun> runs;  // within it
};

std::vector<Piece> PiecesFor(
    HostPid process, const std::vector<MemoryRun>& contents,
    const std::function<const MemoryStore::Chunk*(std::uint64_t)>& chunk_of) {
  std::vector<Piece> pieces;
  for (const auto& run : contents) {
    const std::uint64_t end = run.address + run.size;
    for (std::uint64_t at = run.address; at < end;) {
      const std::uint64_t start =
          at / MemoryStore::kChunk * MemoryStore::kChunk;
      const std::uint64_t next = std::min(end, start + MemoryStore::kChunk);
      if (pieces.empty() || pieces.back().start != start) {
        pieces.push_back({process, chunk_of(start), start, {}});
      }
      pieces.back().runs.push_back({at, next - at});
      at = next;
    }
  }
  return pieces;
}

// Skips zero pages: the process's memory is still unpopulated there.
Status Put(const Piece& piece) {
  const MemoryStore::Chunk& chunk = *piece.chunk;
  for (const auto& run : piece.runs) {
    const std::size_t last = (run.address + run.size - piece.start) / kPageSize;
    for (std::size_t page = (run.address - piece.start) / kPageSize;
         page < last;) {
      std::size_t end = page;
      while (end < last && !chunk.zeros[end]) {
        ++end;
      }
      if (page < end) {
        SSI_TRY(WriteMemory(
            piece.process, RemoteAddr{piece.start + page * kPageSize},
            {chunk.data + page * kPageSize, chunk.data + end * kPageSize}));
      }
      page = std::max(end, page + 1);
    }
  }
  MemoryStore::FreeChunk(chunk);
  return {};
}

// Runs in parallel, since the kernel's page allocation dominates the time.
Status PutAll(const std::vector<Piece>& pieces) {
  constexpr std::size_t kMaxWriterThreads = 4;
  constexpr std::size_t kMinPiecesPerThread = 8;  // pieces
  return RunInParallel(
      pieces.size(),
      std::min({kMaxWriterThreads, pieces.size() / kMinPiecesPerThread,
                std::size_t{std::thread::hardware_concurrency()}}),
      [&pieces](std::size_t at, std::size_t) { return Put(pieces[at]); });
}

bool IsWellFormed(const MemoryRun& run) {
  // End of the user address space with 5-level page tables.
  constexpr std::uint64_t kEndOfMemory = std::uint64_t{1} << 56;
  return run.size != 0 && (run.address | run.size) % kPageSize == 0 &&
         run.address + run.size <= kEndOfMemory;
}

}  // namespace

Status MemoryReceiver::Receive(proto::BulkStream& stream) {
  std::vector<std::byte> buffer;
  for (;;) {
    SSI_ASSIGN(const Record record, ReadRecord(stream, buffer));
    if (record.type == RecordType::kEnd) {
      return {};
    }
    SSI_TRY(Take(record));
  }
}

Status MemoryReceiver::Take(const Record& record) {
  using enum RecordType;
  SSI_ASSIGN(Pages pages, ParsePagesRecord(record));
  if ((record.type != kPages &&
       (record.type < kZeros || record.type > kPopulated)) ||
      Raw(pages.process) <= 0 ||
      !std::ranges::all_of(pages.runs, IsWellFormed)) {
    return Fail(ErrorCode::kProtocol,
                "malformed record in the job's memory stream");
  }
  for (const MemoryRun& run : pages.runs) {
    const auto data = pages.data.first(record.type == kPages ? run.size : 0);
    pages.data = pages.data.subspan(data.size());
    if (record.type == kUnmapped) {
      store_.Forget(Raw(pages.process), run);
    } else {
      SSI_TRY(record.type == kPopulated ? AddContents(pages.process, run)
                                        : Store(pages.process, run, data));
    }
  }
  return {};
}

// Without `data` the pages are zero.
Status MemoryReceiver::Store(HomePid process, const MemoryRun& run,
                             std::span<const std::byte> data) {
  for (std::uint64_t done = 0; done < run.size;) {
    const std::uint64_t at = run.address + done;
    const MemoryRun part{
        at, std::min(run.size - done,
                     MemoryStore::kChunk - at % MemoryStore::kChunk)};
    if (data.empty()) {
      SSI_TRY(store_.AddZeros(Raw(process), part));
    } else {
      SSI_ASSIGN(const auto room, store_.Add(Raw(process), part, run.size));
      std::ranges::copy(data.subspan(done, part.size), room.begin());
    }
    done += part.size;
  }
  return {};
}

Status MemoryReceiver::AddContents(HomePid process, const MemoryRun& run) {
  auto& runs = contents_[process];
  const std::uint64_t end =
      runs.empty() ? 0 : runs.back().address + runs.back().size;
  if (run.address < end || run.size > contents_budget_ ||
      !store_.Has(Raw(process), run)) {
    return Fail(ErrorCode::kProtocol,
                "pages of process {} are missing from the transfer",
                Raw(process));
  }
  contents_budget_ -= run.size;
  runs.push_back(run);
  return {};
}

Status MemoryReceiver::PutInto(const std::map<HomePid, HostPid>& processes) {
  std::vector<Piece> all;
  for (const auto& [id, contents] : contents_) {
    auto pieces = PiecesFor(processes.at(id), contents,
                            [this, id = id](std::uint64_t start) {
                              return store_.Find(Raw(id), start);
                            });
    all.insert(all.end(), pieces.begin(), pieces.end());
  }
  return PutAll(all);
}

}  // namespace ssi::memory
