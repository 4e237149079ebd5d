// Preserves the user's data that a restart would overwrite or delete. Used by
// RollBack, and by the relay before it truncates output files.
#ifndef SSI_CHECKPOINT_FILES_ROLLBACK_BACKUP_H_
#define SSI_CHECKPOINT_FILES_ROLLBACK_BACKUP_H_

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"

namespace ssi::checkpoint {

// The data goes to DIR.rolled-back/N, next to the checkpoint directory DIR, so
// that it survives the deletion of DIR. DIR/rolled-back links to it, or holds
// the data itself if nothing can be created next to DIR.
class RollbackBackup {
 public:
  explicit RollbackBackup(std::string checkpoints)
      : checkpoints_(std::move(checkpoints)) {}
  static std::string RootFor(const std::string& checkpoints);

  // These take a regular file or a symbolic link. A copy is on disk when they
  // return.
  Status Move(const std::string& path);
  Status Copy(const std::string& path);
  // Copies the bytes [at, end) of a regular file.
  Status CopyPart(const std::string& path, std::uint64_t at, std::uint64_t end);

  // Empty until the first file has been backed up.
  [[nodiscard]] const std::string& directory() const { return directory_; }

 private:
  // Creates the directory of a backup path, which is unused unless
  // `is_continued`.
  Result<std::string> BackupPathFor(const std::string& path,
                                    bool is_continued = false);
  Status MakeDirectory();
  // Syncs the directories that lead to `copy`.
  [[nodiscard]] Status SyncNameOf(std::string copy) const;

  std::string checkpoints_;
  std::string directory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_ROLLBACK_BACKUP_H_
