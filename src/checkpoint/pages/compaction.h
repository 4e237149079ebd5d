// Chooses the packs that a checkpoint takes over from the previous one. What it
// needs of the others is written again, from memory. Pure; used by PageWriter.
#ifndef SSI_CHECKPOINT_PAGES_COMPACTION_H_
#define SSI_CHECKPOINT_PAGES_COMPACTION_H_

#include <vector>

#include "base/clock.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Each costs every checkpoint a link and a read.
inline constexpr std::size_t kMaxPacks = 32;
// Scratch file systems are purged, and nobody has read an old pack back.
inline constexpr Nanos kMaxPackAge = std::chrono::days(3);

// Omits those that are mostly unused or too old, and the smaller half if there
// are too many. `now` is CLOCK_REALTIME.
std::vector<PagePack> PacksToReuse(const Manifest& previous, Nanos now);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_COMPACTION_H_
