// Gives CRIU a directory, through XDG_RUNTIME_DIR, for its cache of kernel
// features (kerndat). PreparedDump and PreparedRestore set it up; the relay,
// the job host and the self-test remove it.
#ifndef SSI_CHECKPOINT_CRIU_KERNDAT_CACHE_H_
#define SSI_CHECKPOINT_CRIU_KERNDAT_CACHE_H_

#include <optional>
#include <string>

#include "checkpoint/criu/scoped_env_var.h"

namespace ssi::checkpoint {

// Probing the kernel takes CRIU longer than dumping a small job. The cache
// directory must be on a tmpfs.
//
// Owner:   the stack of the function that starts CRIU.
// Threads: the process must be single-threaded, since this changes its
//          environment.
// Errors:  none; without the directory CRIU probes again.
class KerndatCache {
 public:
  KerndatCache();
  ~KerndatCache() = default;
  // Removes the cache once a job no longer needs CRIU. The CRIU of any other
  // job then probes again.
  static void Forget();
  // For a process with a private /dev/shm: `path` leads to the node's.
  static void SetSharedMemory(std::string path);
  KerndatCache(const KerndatCache&) = delete;
  KerndatCache& operator=(const KerndatCache&) = delete;
  KerndatCache(KerndatCache&&) = delete;
  KerndatCache& operator=(KerndatCache&&) = delete;

 private:
  std::optional<ScopedEnvVar> directory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_KERNDAT_CACHE_H_
