#include "checkpoint/pages/compaction.h"

#include <algorithm>

namespace ssi::checkpoint {

std::vector<PagePack> PacksToReuse(const Manifest& previous, Nanos now) {
  std::vector<PagePack> packs(previous.packs().begin(), previous.packs().end());
  std::erase_if(packs, [now](const PagePack& pack) {
    return pack.used_pages() < pack.pages() - pack.used_pages() ||
           now - Nanos(pack.written_at()) > kMaxPackAge;
  });
  if (packs.size() >= kMaxPacks) {
    std::ranges::stable_sort(packs, std::greater(), &PagePack::used_pages);
    packs.resize(kMaxPacks / 2);
  }
  return packs;
}

}  // namespace ssi::checkpoint
