#include "migration/memory/page_hash_table.h"

#include <xxhash.h>

#include "process/kernel.h"
#include "process/memory/memory_runs.h"

namespace ssi::memory {

namespace {

void ForEachPage(const std::vector<MemoryRun>& runs, const auto& visit) {
  for (const MemoryRun& run : runs) {
    for (std::uint64_t done = 0; done < run.size; done += kPageSize) {
      visit(run.address + done);
    }
  }
}

void ForEachHash(const PageBatch& batch, std::uint64_t seed,
                 const auto& visit) {
  auto data = batch.data;
  ForEachPage(batch.runs, [&](std::uint64_t address) {
    visit(HashPage(address, data.first(kPageSize), seed));
    data = data.subspan(kPageSize);
  });
}

}  // namespace

PageHash HashPage(std::uint64_t address, std::span<const std::byte> page,
                  std::uint64_t seed) {
  const auto hash = XXH3_128bits_withSeed(page.data(), page.size(), seed);
  return {address, hash.low64, hash.high64};
}

void PageHashTable::Add(const PageHash& hash) {
  const std::uint64_t page = hash.address / kPageSize;
  blocks_[page / kPagesPerBlock].at(page % kPagesPerBlock) = {hash.low,
                                                              hash.high};
}

void PageHashTable::Add(const PageBatch& batch) {
  ForEachHash(batch, seed_, [this](const PageHash& hash) { Add(hash); });
}

void PageHashTable::AddZeros(const std::vector<MemoryRun>& runs) {
  const PageHash zero = HashPage(0, std::array<std::byte, kPageSize>{}, seed_);
  ForEachPage(runs, [&](std::uint64_t address) {
    Add(PageHash{address, zero.low, zero.high});
  });
}

// A run may span terabytes, so this visits blocks rather than pages.
void PageHashTable::Remove(const std::vector<MemoryRun>& runs) {
  constexpr std::uint64_t kBlockSize = kPagesPerBlock * kPageSize;
  for (const MemoryRun& run : runs) {
    for (auto block = blocks_.lower_bound(run.address / kBlockSize);
         block != blocks_.end() &&
         block->first * kBlockSize < run.address + run.size;
         ++block) {
      ForEachPage(
          IntersectRuns({run}, {{block->first * kBlockSize, kBlockSize}}),
          [this](std::uint64_t address) {
            Add(PageHash{address, 0, 0});
          });
    }
  }
}

PageHashTable::Hash PageHashTable::Find(std::uint64_t address) const {
  const std::uint64_t page = address / kPageSize;
  const auto block = blocks_.find(page / kPagesPerBlock);
  return block == blocks_.end() ? Hash{}
                                : block->second.at(page % kPagesPerBlock);
}

std::vector<MemoryRun> PageHashTable::Changed(
    HostPid pid, const std::vector<MemoryRun>& runs) const {
  std::vector<MemoryRun> known;
  ForEachPage(runs, [&](std::uint64_t address) {
    if (Find(address) != Hash{}) {
      known.push_back({address, kPageSize});
    }
  });
  known = UniteRuns(known, {});
  std::vector<MemoryRun> same;
  std::vector<std::byte> buffer(PageReader::kBatchSize);
  for (std::size_t next = 0; next < known.size();) {
    const auto some = PopRuns(known, next, buffer.size());
    const auto data = std::span(buffer).first(SizeOf(some));
    if (!ReadRuns(pid, some, data)) {
      continue;
    }
    ForEachHash({some, data}, seed_, [&](const PageHash& hash) {
      if (Find(hash.address) == Hash{hash.low, hash.high}) {
        same.push_back({hash.address, kPageSize});
      }
    });
  }
  return SubtractRuns(runs, same);
}

}  // namespace ssi::memory
