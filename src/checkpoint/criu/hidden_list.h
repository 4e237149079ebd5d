// Layout of the shared memory through which HiddenAreas (hidden_areas.h) passes
// address ranges to the library that it preloads into CRIU.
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
  static constexpr std::uint64_t kMaxEntries = 4096;

  bool hides_filters;
  std::uint64_t count;
  Entry entries[kMaxEntries];
};

// The list's file goes on with the texts that CRIU gets for /proc/PID/smaps,
// each after this header.
struct SmapsHeader {
  std::int64_t process;
  std::int64_t size;
};

// The environment variable that holds the fd of that memory.
inline constexpr const char* kHiddenListVariable = "SSI_HIDDEN_AREAS";
// For a restore: the zombies whose exit status is 128 or more, as ",17,23,".
inline constexpr const char* kHighExitsVariable = "SSI_HIGH_EXITS";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_HIDDEN_LIST_H_
