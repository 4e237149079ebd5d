#include "checkpoint/memory/memory_receiver.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <mutex>
#include <thread>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/space/fork_into.h"
#include "process/memory/memory_runs.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

namespace {

using Chunk = memory::MemoryStore::Chunk;

// Pages of one process that come from one chunk.
struct Piece {
  HostPid process{};
  const Chunk* chunk = nullptr;
  std::uint64_t start = 0;      // of the chunk
  std::vector<MemoryRun> runs;  // within it
};

std::vector<Piece> PiecesFor(
    HostPid process, const std::vector<MemoryRun>& contents,
    const std::function<const Chunk*(std::uint64_t)>& chunk_of) {
  std::vector<Piece> pieces;
  for (const auto& run : contents) {
    const std::uint64_t end = run.address + run.size;
    for (std::uint64_t at = run.address; at < end;) {
      const std::uint64_t start =
          at / memory::MemoryStore::kChunk * memory::MemoryStore::kChunk;
      const std::uint64_t next =
          std::min(end, start + memory::MemoryStore::kChunk);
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
  const Chunk& chunk = *piece.chunk;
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
  memory::MemoryStore::FreeChunk(chunk);
  return {};
}

// Runs in parallel, since the kernel's page allocation dominates the time.
Status PutAll(const std::vector<Piece>& pieces) {
  constexpr std::size_t kMaxWriterThreads = 4;
  constexpr std::size_t kMinPiecesPerThread = 8;  // pieces
  std::atomic<std::size_t> next = 0;
  std::mutex mutex;
  Status status;
  auto work = [&] {
    for (std::size_t at = 0; (at = next++) < pieces.size();) {
      if (auto put = Put(pieces[at]); !put) {
        const std::lock_guard lock(mutex);
        status = put;
        next = pieces.size();
      }
    }
  };
  const std::size_t count =
      std::min({kMaxWriterThreads, pieces.size() / kMinPiecesPerThread,
                std::size_t{std::thread::hardware_concurrency()}});
  {
    std::vector<std::jthread> others;
    for (std::size_t i = 1; i < count; ++i) {
      others.emplace_back(work);
    }
    work();
  }
  return status;
}

// Writing into huge pages is four times as fast (process/rebuild.cc).
Status AskForHugePages(HostPid process,
                       const std::vector<MemoryRun>& contents) {
  constexpr std::uint64_t kWorthwhile = std::uint64_t{4} << 20;
  SSI_ASSIGN(auto areas, ReadVmas(process));
  std::erase_if(areas, [&contents](const Vma& area) {
    const std::uint64_t size =
        SizeOf(IntersectRuns({{area.start, area.size()}}, contents));
    return area.kind != Vma::Kind::kAnonymous || area.Has(kVmaNoHuge) ||
           area.Has(kVmaHuge) || size < kWorthwhile ||
           size / 9 < area.size() / 10;
  });
  if (areas.empty()) {
    return {};
  }
  SSI_ASSIGN(auto held, HeldProcess::Hold(process));
  for (const auto& area : areas) {
    // EINVAL (no transparent huge pages) is ignored.
    SSI_TRY(held->calls().Call(SYS_madvise,
                               {area.start, area.size(), MADV_HUGEPAGE}));
  }
  return {};
}

}  // namespace

Status MemoryReceiver::Receive(const Read& read) {
  for (;;) {
    MemoryFrame frame;
    SSI_TRY(read(std::as_writable_bytes(std::span(&frame, 1))));
    SSI_TRY(CheckFrame(frame));
    received_ += sizeof frame;
    if (frame.word == MemoryFrameType::kEnd) {
      return {};
    }
    SSI_TRY(Take(frame, read));
  }
}

Status MemoryReceiver::Take(const MemoryFrame& frame, const Read& read) {
  const MemoryRun run{frame.address, frame.size};
  switch (frame.word) {
    case MemoryFrameType::kPages: {
      SSI_ASSIGN(auto pages, store_.Add(frame.process, run));
      SSI_TRY(read(pages));
      received_ += pages.size();
      return {};
    }
    case MemoryFrameType::kZeros:
      return store_.AddZeros(frame.process, run);
    case MemoryFrameType::kForget:
      store_.Forget(frame.process, run);
      return {};
    case MemoryFrameType::kContents:
      return AddContents(frame);
    case MemoryFrameType::kEnd:
      break;
  }
  return {};
}

Status MemoryReceiver::AddContents(const MemoryFrame& frame) {
  auto& runs = contents_[frame.process];
  const std::uint64_t end =
      runs.empty() ? 0 : runs.back().address + runs.back().size;
  if (frame.address < end || frame.size > contents_budget_ ||
      !store_.Has(frame.process, {frame.address, frame.size})) {
    return Fail(ErrorCode::kProtocol,
                "pages of process {} are missing from the transfer",
                frame.process);
  }
  contents_budget_ -= frame.size;
  runs.push_back({frame.address, frame.size});
  return {};
}

Status MemoryReceiver::PutInto(const std::vector<HostPid>& processes) {
  std::map<std::int32_t, HostPid> by_number;
  for (HostPid pid : processes) {
    SSI_ASSIGN(HomePid number, NamespacePidOf(pid));
    by_number.emplace(Raw(number), pid);
  }
  std::vector<Piece> all;
  for (const auto& [number, contents] : contents_) {
    auto process = by_number.find(number);
    if (process == by_number.end()) {
      return Fail(ErrorCode::kProtocol,
                  "received memory for process {}, which was not restored",
                  number);
    }
    SSI_TRY(AskForHugePages(process->second, contents));
    auto pieces = PiecesFor(process->second, contents,
                            [this, number = number](std::uint64_t start) {
                              return store_.Find(number, start);
                            });
    all.insert(all.end(), pieces.begin(), pieces.end());
  }
  return PutAll(all);
}

}  // namespace ssi::checkpoint
