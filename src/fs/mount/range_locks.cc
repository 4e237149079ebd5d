#include "fs/mount/range_locks.h"

#include <algorithm>
#include <utility>

namespace ssi::mfs {

namespace {

std::vector<ByteRange> Subtract(const ByteRange& range, const ByteRange& hole) {
  if (!range.Overlaps(hole)) {
    return {range};
  }
  std::vector<ByteRange> rest;
  if (range.first < hole.first) {
    rest.push_back({range.first, hole.first - 1});
  }
  if (range.last > hole.last) {
    rest.push_back({hole.last + 1, range.last});
  }
  return rest;
}

bool Touch(const ByteRange& one, const ByteRange& other) {
  return one.first - 1 <= other.last && other.first - 1 <= one.last;
}

}  // namespace

std::optional<RangeLock> RangeLocks::FindConflict(
    const RangeLock& wanted) const {
  const auto found = std::ranges::find_if(locks_, [&wanted](const auto& held) {
    return held.owner != wanted.owner && held.range.Overlaps(wanted.range) &&
           (held.type == F_WRLCK || wanted.type == F_WRLCK);
  });
  return found == locks_.end() ? std::nullopt : std::optional(*found);
}

std::vector<ByteRange> RangeLocks::Set(const RangeLock& lock) {
  RangeLock merged = lock;
  std::vector<ByteRange> freed;
  for (RangeLock held : std::exchange(locks_, {})) {
    if (held.owner != lock.owner || !Touch(held.range, lock.range)) {
      locks_.push_back(held);
    } else if (held.type == lock.type) {
      merged.range = {std::min(merged.range.first, held.range.first),
                      std::max(merged.range.last, held.range.last)};
    } else {
      if (held.range.Overlaps(lock.range)) {
        freed.push_back({std::max(held.range.first, lock.range.first),
                         std::min(held.range.last, lock.range.last)});
      }
      for (const ByteRange& rest : Subtract(held.range, lock.range)) {
        held.range = rest;
        locks_.push_back(held);
      }
    }
  }
  if (lock.type != F_UNLCK) {
    locks_.push_back(merged);
  }
  for (const RangeLock& held : locks_) {
    for (const ByteRange& range : std::exchange(freed, {})) {
      freed.append_range(Subtract(range, held.range));
    }
  }
  return freed;
}

}  // namespace ssi::mfs
