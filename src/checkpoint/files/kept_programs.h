#ifndef SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_
#define SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_

#include <cstdint>
#include <set>
#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "fs/hash_cache.h"

namespace ssi::checkpoint {

// Larger files are kept only if they are programs.
inline constexpr std::uint64_t kMostKeptData = std::uint64_t{16} << 20;

// Whether what a job has mapped is kept for it: programs, and data that is not
// large.
bool IsWorthKeeping(int fd, std::uint64_t size);

// The programs, libraries and inputs of all checkpoints of one folder, each
// once, under its SHA-256: a job needs them as they were, whatever is installed
// since.
//
// Owner:      Store.
// Threads:    one.
// Invariants: a file that has its final name is complete and on the disk.
class KeptPrograms {
 public:
  explicit KeptPrograms(std::string directory);

  // Keeps what lies at `source`, which the job knows as `path`. Costs a copy
  // the first time and nothing after that. It waits for no disk: Settle() does.
  // Large data is noted, not kept.
  // So is any file of more than `limit` bytes.
  Result<KeptProgram> Keep(const std::string& source, const std::string& path,
                           std::uint64_t limit = UINT64_MAX);
  // Gives one that has no copy a checksum, if it is still as it was noted.
  void AddChecksum(KeptProgram& file);
  // Gives all that are new their names, once they are on the disk.
  Status Settle();
  [[nodiscard]] std::string PathOf(const KeptProgram& program) const;
  // Removes all whose SHA-256 is not in `used`.
  Status RemoveOthers(const std::set<std::string>& used) const;

 private:
  std::string directory_;
  HashCache hashes_;
  std::set<std::string> fresh_;  // paths that they will have
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_
