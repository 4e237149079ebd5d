// Reads the robust futex list (set_robust_list(2)) of a thread in another
// process. Used by the guest supervisor and the stand-in.
#ifndef SSI_PROCESS_ROBUST_LIST_H_
#define SSI_PROCESS_ROBUST_LIST_H_

#include <cstdint>

#include "process/memory/memory.h"

namespace ssi {

// robust_list_head, with addresses of another process.
struct RobustList {
  std::uint64_t first;
  std::uint64_t word_offset;  // from an entry to its lock
  std::uint64_t pending;      // an entry that is being added or removed
};

// Returns true if the thread holds a robust lock or is about to acquire one.
inline bool UsesRobustLock(HostPid thread, std::uint64_t head) {
  const auto list = ReadObject<RobustList>(thread, RemoteAddr{head});
  return list && (list->first != head || list->pending != 0);
}

}  // namespace ssi

#endif  // SSI_PROCESS_ROBUST_LIST_H_
