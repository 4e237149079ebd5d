// Spares the scans of all processes' fds, which precede some migrations, from
// reading those of idle stand-ins again.
#ifndef SSI_FS_HOME_FD_TABLE_CACHE_H_
#define SSI_FS_HOME_FD_TABLE_CACHE_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "process/procfs/proc_files.h"

namespace ssi {

// A stand-in changes its fds only in forwarded calls. One that shares its fd
// table is not cached.
//
// Owner:   the deputy.
// Threads: event loop thread only.
class FdTableCache {
 public:
  // Returns a number that changes whenever the process has made a call, or
  // nullopt if it may be making one.
  using Generation = std::function<std::optional<std::uint64_t>()>;

  FdTableCache(HostPid pid, Generation generation);
  ~FdTableCache();
  FdTableCache(const FdTableCache&) = delete;
  FdTableCache& operator=(const FdTableCache&) = delete;

  // Like FdLinksOf(), for any process; empty on failure. May suspend a Fiber.
  // A file may have been renamed since its path was read.
  static FdLinks Read(HostPid pid);

 private:
  HostPid pid_;
  Generation generation_;
  std::optional<std::uint64_t> read_at_;
  FdLinks links_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_FD_TABLE_CACHE_H_
