// The record locks (fcntl(2)) that the users of `ssictl mount` hold on one
// file. No I/O.
#ifndef SSI_FS_MOUNT_RANGE_LOCKS_H_
#define SSI_FS_MOUNT_RANGE_LOCKS_H_

#include <fcntl.h>

#include <cstdint>
#include <optional>
#include <vector>

namespace ssi::mfs {

struct ByteRange {
  static constexpr std::int64_t kEnd = INT64_MAX;
  std::int64_t first = 0;
  std::int64_t last = kEnd;

  [[nodiscard]] bool Overlaps(const ByteRange& other) const {
    return first <= other.last && other.first <= last;
  }
  // As l_len of fcntl(2).
  [[nodiscard]] std::int64_t Length() const {
    return last == kEnd ? 0 : last - first + 1;
  }
  static ByteRange Of(std::int64_t start, std::int64_t length) {
    return {start,
            length <= 0 || length > kEnd - start ? kEnd : start + length - 1};
  }
  bool operator==(const ByteRange&) const = default;
};

struct RangeLock {
  std::uint64_t owner = 0;  // an fd table, or an open file description
  short type = F_UNLCK;
  ByteRange range{};
  pid_t pid = 0;
  std::uint64_t handle = 0;  // through which it was taken
};

class RangeLocks {
 public:
  [[nodiscard]] const std::vector<RangeLock>& all() const { return locks_; }
  [[nodiscard]] std::optional<RangeLock> FindConflict(
      const RangeLock& wanted) const;
  // Replaces whatever its owner has in that range. Returns the bytes that were
  // locked, and no longer are.
  std::vector<ByteRange> Set(const RangeLock& lock);

 private:
  std::vector<RangeLock> locks_;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_RANGE_LOCKS_H_
