// Copies regular files by reflink (FICLONE) where possible, otherwise with
// copy_file_range(2) or sendfile(2), preserving holes. Used to save files into
// a checkpoint and to restore them from it.
#ifndef SSI_CHECKPOINT_FILES_COPY_FILE_H_
#define SSI_CHECKPOINT_FILES_COPY_FILE_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

enum class CopyMethod : std::uint8_t {
  kShared,  // reflink: the blocks are shared copy-on-write
  kCopied,
};

enum class Durability : std::uint8_t {
  kFlushed,  // close(2) has succeeded; the caller syncs later, if at all
  kSynced,
};

// Copies the regular file `from` to the new file `to`, preserving mode, times
// and holes. Removes `to` on failure. If `at_most` is kShared and a reflink is
// not possible, fails with kUnsupported.
Result<CopyMethod> CopyFile(const std::string& from, const std::string& to,
                            CopyMethod at_most = CopyMethod::kCopied,
                            Durability durability = Durability::kFlushed);

// Like CopyFile, but overwrites an existing file in place and so keeps its
// inode (SQLite refuses to write if its open file has been replaced). After an
// error the contents are undefined. Syncs the file.
Status CopyOver(const std::string& from, const std::string& to);

// Appends the bytes [at, end) of `from` to `to`, which is created if needed.
Status AppendPart(const std::string& from, std::uint64_t at, std::uint64_t end,
                  const std::string& to, Durability durability);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_COPY_FILE_H_
