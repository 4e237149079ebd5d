// Content-addressed store for the executables, libraries and inputs of a job,
// which needs them unchanged whatever has been installed since. Part of Store;
// filled by checkpoint.cc and keep_inputs.cc.
#ifndef SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_
#define SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_

#include <cstdint>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "fs/shared/hash_cache.h"

namespace ssi::checkpoint {

// Larger files are kept only if they are programs.
inline constexpr std::uint64_t kMaxKeptDataSize = std::uint64_t{16} << 20;

// Whether a file is copied: true for ELF files and for small data files.
bool IsWorthKeeping(int fd, std::uint64_t size);

// Shared by all checkpoints in a directory. Each file is stored once, named by
// its SHA-256. If the directory has a common one, the copies of programs are
// hard links into that, so no removal there or by another job can harm them.
//
// Owner:      Store.
// Threads:    one.
// Invariants: a file that has its final name is complete and on disk.
class KeptPrograms {
 public:
  // kMany: jobs on several nodes write to the directory at once, without locks.
  // A copy is then never replaced or removed.
  enum class Writers : std::uint8_t { kOne, kMany };

  explicit KeptPrograms(std::string directory, Writers writers = Writers::kOne);

  // Makes `common` the common directory of `directory`. Both are created.
  static Status Join(const std::string& directory, const std::string& common);
  // Removes what no job has had a link to for that long.
  static void RemoveUnlinked(const std::string& common, Nanos age);

  // Stores the file at `source`, which the job knows as `path`. Only the first
  // call copies it. Does not sync; Settle() does. Large data files and files
  // over `limit` bytes are recorded but not copied.
  Result<KeptProgram> Keep(const std::string& source, const std::string& path,
                           std::uint64_t limit = UINT64_MAX);
  // Adds a checksum to an entry without a copy, if the file is still unchanged.
  void AddChecksum(KeptProgram& file);
  // Syncs the new copies and renames them to their final names.
  Status Settle();
  [[nodiscard]] std::string PathOf(const KeptProgram& program) const;
  // Removes the copies whose SHA-256 is not in `used`.
  Status RemoveOthers(const std::set<std::string>& used) const;

 private:
  [[nodiscard]] std::string DraftOf(const std::string& path) const {
    return path + draft_suffix_;
  }
  [[nodiscard]] std::string CommonPathOf(const std::string& path) const;
  [[nodiscard]] bool LinkCommonCopy(const std::string& path,
                                    std::uint64_t size) const;
  [[nodiscard]] Status Publish(const std::string& path) const;

  std::string directory_;
  Writers writers_;
  std::string draft_suffix_;
  HashCache hashes_;
  std::set<std::string> fresh_;  // final paths of the unsynced copies
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_KEPT_PROGRAMS_H_
