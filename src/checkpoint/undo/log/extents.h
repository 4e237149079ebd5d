// Ranges of bytes in a file, such as those that a job has appended to a shared
// log. Used by the recorder, the rollback and the relay.
#ifndef SSI_CHECKPOINT_UNDO_LOG_EXTENTS_H_
#define SSI_CHECKPOINT_UNDO_LOG_EXTENTS_H_

#include <cstdint>
#include <vector>

namespace ssi::undo {

struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  [[nodiscard]] std::uint64_t end() const { return offset + length; }
  bool operator==(const Extent&) const = default;
};

using Extents = std::vector<Extent>;

// Returns the parts of `extents` within [from, to): sorted, and merged where
// they touch or overlap.
Extents Clip(Extents extents, std::uint64_t from, std::uint64_t to);

// Whether every byte of [from, to) is in one of `extents`.
bool Covers(const Extents& extents, std::uint64_t from, std::uint64_t to);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_EXTENTS_H_
