#include "checkpoint/undo/log/extents.h"

#include <algorithm>

namespace ssi::undo {

Extents Clip(Extents extents, std::uint64_t from, std::uint64_t to) {
  std::ranges::sort(extents, {}, &Extent::offset);
  Extents clipped;
  for (const Extent& extent : extents) {
    const std::uint64_t start = std::max(extent.offset, from);
    const std::uint64_t end = std::min(extent.end(), to);
    if (start >= end) {
      continue;
    }
    if (!clipped.empty() && clipped.back().end() == start) {
      clipped.back().length += end - start;
    } else {
      clipped.push_back({start, end - start});
    }
    from = end;
  }
  return clipped;
}

bool Covers(const Extents& extents, std::uint64_t from, std::uint64_t to) {
  return from >= to || Clip(extents, from, to) == Extents{{from, to - from}};
}

}  // namespace ssi::undo
