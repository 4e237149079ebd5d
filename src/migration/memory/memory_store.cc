#include "migration/memory/memory_store.h"

#include <sys/mman.h>

#include <algorithm>
#include <cerrno>

#include "base/files.h"

namespace ssi::memory {

namespace {

using Chunk = MemoryStore::Chunk;
using Flags = MemoryStore::Flags;

constexpr std::uint64_t kChunk = MemoryStore::kChunk;
constexpr std::uint64_t kBlock = 32 * kChunk;
// Bookkeeping overhead, so that single pages in many chunks count toward the
// limit too.
constexpr std::uint64_t kCostOfChunk = 256;
// The size of a record of pages from a fully populated mapping.
constexpr std::uint64_t kDense = kChunk / 8;

std::uint64_t StartOf(std::uint64_t address) {
  return address / kChunk * kChunk;
}

std::uint64_t CostOf(const Chunk& chunk) {
  return kCostOfChunk + (chunk.huge ? kChunk : chunk.used.count() * kPageSize);
}

// The pages of a run that lie in the chunk at `start`.
Flags FlagsOf(const MemoryRun& run, std::uint64_t start) {
  const std::uint64_t begin = std::max(run.address, start);
  const std::uint64_t end = std::min(run.address + run.size, start + kChunk);
  if (begin >= end) {
    return {};
  }
  const std::size_t count = (end - begin) / kPageSize;
  Flags flags;
  flags.set();
  return (flags >> (flags.size() - count)) << ((begin - start) / kPageSize);
}

}  // namespace

MemoryStore::~MemoryStore() {
  for (const auto& block : blocks_) {
    ::munmap(block.data(), block.size());
  }
}

Chunk& MemoryStore::ChunkFor(std::int32_t process, std::uint64_t address) {
  auto [at, is_new] = processes_[process].try_emplace(StartOf(address));
  used_ += is_new ? CostOf(at->second) : 0;
  return at->second;
}

Status MemoryStore::CheckLimit() const {
  return used_ <= limit_ ? Status()
                         : Fail(ErrorCode::kDenied,
                                "the job needs more than {} of memory here",
                                FormatSize(limit_));
}

// Each block has a spare chunk for huge page alignment. MADV_DONTFORK keeps
// children from pinning pages that are freed here.
Status MemoryStore::AllocateChunk(Chunk& chunk, bool huge) {
  auto& free = free_[huge ? 0 : 1];
  if (free.empty()) {
    void* made = ::mmap(nullptr, kBlock + kChunk, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (made == MAP_FAILED) {
      return FailErrno(errno, "allocate memory for a job");
    }
    auto* begin = static_cast<std::byte*>(made);
    blocks_.emplace_back(begin, kBlock + kChunk);
    ::madvise(begin, kBlock + kChunk, huge ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
    ::madvise(begin, kBlock + kChunk, MADV_DONTFORK);
    begin += kChunk - reinterpret_cast<std::uintptr_t>(begin) % kChunk;
    for (std::uint64_t at = kBlock; at > 0; at -= kChunk) {
      free.push_back(begin + at - kChunk);
    }
  }
  chunk.data = free.back();
  chunk.huge = huge;
  free.pop_back();
  return {};
}

Result<std::span<std::byte>> MemoryStore::Add(std::int32_t process,
                                              const MemoryRun& run,
                                              std::uint64_t whole) {
  Chunk& chunk = ChunkFor(process, run.address);
  const std::uint64_t start = StartOf(run.address);
  const Flags pages = FlagsOf(run, start);
  used_ -= CostOf(chunk);
  if (chunk.data == nullptr) {
    SSI_TRY(AllocateChunk(chunk, std::max(run.size, whole) >= kDense));
  }
  chunk.there |= pages;
  chunk.zeros &= ~pages;
  chunk.used |= pages;
  used_ += CostOf(chunk);
  SSI_TRY(CheckLimit());
  return std::span(chunk.data + (run.address - start), run.size);
}

Status MemoryStore::AddZeros(std::int32_t process, const MemoryRun& run) {
  Chunk& chunk = ChunkFor(process, run.address);
  const Flags pages = FlagsOf(run, StartOf(run.address));
  chunk.there |= pages;
  chunk.zeros |= pages;
  return CheckLimit();
}

void MemoryStore::FreeChunk(const Chunk& chunk) {
  if (chunk.data != nullptr) {
    ::madvise(chunk.data, kChunk, MADV_DONTNEED);
  }
}

void MemoryStore::Forget(std::int32_t process, const MemoryRun& run) {
  auto found = processes_.find(process);
  if (found == processes_.end()) {
    return;
  }
  Chunks& chunks = found->second;
  for (auto at = chunks.lower_bound(StartOf(run.address));
       at != chunks.end() && at->first < run.address + run.size;) {
    Chunk& chunk = at->second;
    chunk.there &= ~FlagsOf(run, at->first);
    if (chunk.there.any()) {
      ++at;
      continue;
    }
    used_ -= CostOf(chunk);
    if (chunk.data != nullptr) {
      FreeChunk(chunk);
      free_[chunk.huge ? 0 : 1].push_back(chunk.data);
    }
    at = chunks.erase(at);
  }
}

const Chunk* MemoryStore::Find(std::int32_t process,
                               std::uint64_t address) const {
  auto found = processes_.find(process);
  if (found == processes_.end()) {
    return nullptr;
  }
  auto chunk = found->second.find(StartOf(address));
  return chunk == found->second.end() ? nullptr : &chunk->second;
}

bool MemoryStore::Has(std::int32_t process, const MemoryRun& run) const {
  for (std::uint64_t at = StartOf(run.address); at < run.address + run.size;
       at += kChunk) {
    const Chunk* chunk = Find(process, at);
    if (chunk == nullptr || (FlagsOf(run, at) & ~chunk->there).any()) {
      return false;
    }
  }
  return true;
}

}  // namespace ssi::memory
