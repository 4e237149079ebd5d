// What this program tells the module that it loads into criu (hidden_areas.h),
// in memory that both map.
#ifndef SSI_CHECKPOINT_CRIU_HIDDEN_LIST_H_
#define SSI_CHECKPOINT_CRIU_HIDDEN_LIST_H_

#include <cstdint>

namespace ssi::checkpoint {

struct HiddenList {
  struct Entry {
    std::int64_t process;
    std::uint64_t start;
    std::uint64_t end;
  };
  static constexpr std::uint64_t kMost = 4096;

  std::uint64_t count;
  Entry entries[kMost];
};

// The variable with the number of its descriptor.
inline constexpr const char* kHiddenListVariable = "SSI_HIDDEN_AREAS";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_HIDDEN_LIST_H_
