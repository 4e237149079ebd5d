#include "checkpoint/pages/page_index.h"

#include <bit>

#include "checkpoint/pages/avx2_hashes.h"

namespace ssi::checkpoint {

PageHash PageHash::Of(std::span<const std::byte> page) {
  const XXH128_hash_t hash = __builtin_cpu_supports("avx2")
                                 ? SsiHash128WithAvx2(page.data(), page.size())
                                 : XXH3_128bits(page.data(), page.size());
  return {hash.low64, hash.high64};
}

void PageIndex::Reserve(std::size_t pages) {
  hashes_.reserve(pages);
  Grow(pages);
}

std::uint32_t PageIndex::Add(const PageHash& hash) {
  Grow(hashes_.size() + 1);
  const auto number = static_cast<std::uint32_t>(hashes_.size());
  hashes_.push_back(hash);
  slots_[SlotOf(hash)] = number + 1;
  return number;
}

std::optional<std::uint32_t> PageIndex::Find(const PageHash& hash) const {
  const std::uint32_t entry = slots_[SlotOf(hash)];
  return entry == 0 ? std::nullopt : std::optional(entry - 1);
}

std::size_t PageIndex::SlotOf(const PageHash& hash) const {
  const std::size_t mask = slots_.size() - 1;
  std::size_t slot = hash.low & mask;
  while (slots_[slot] != 0 && hashes_[slots_[slot] - 1] != hash) {
    slot = (slot + 1) & mask;
  }
  return slot;
}

void PageIndex::Grow(std::size_t pages) {
  if (slots_.size() >= 2 * pages) {
    return;
  }
  slots_.assign(std::bit_ceil(2 * pages), 0);
  for (std::uint32_t entry = 0; const PageHash& hash : hashes_) {
    slots_[SlotOf(hash)] = ++entry;
  }
}

}  // namespace ssi::checkpoint
