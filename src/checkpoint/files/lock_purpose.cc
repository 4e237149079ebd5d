#include "checkpoint/files/lock_purpose.h"

#include <fcntl.h>

#include <string_view>

#include "base/unique_fd.h"

namespace ssi::checkpoint {

// Each of its locks on a database ends at this byte.
bool IsLockOfSqlite(const FdInfo& fd) {
  return fd.text.contains(" 1073742335\n");
}

LockPurpose PurposeOfLock(const LockedFile& file) {
  if (IsLockOfSqlite(file.fd)) {
    return LockPurpose::kSqlite;
  }
  if (file.size == 0) {
    return LockPurpose::kUnknown;
  }
  const bool is_exclusive =
      file.fd.text.contains(" WRITE ") && !file.fd.HasLease();
  const bool is_sqlite_index = file.path.ends_with("-shm");
  // A smaller file has a pid or a note, which another holder may leave alone.
  constexpr std::uint64_t kLargestLockFile = 4096;
  const bool is_output = file.is_modified && file.size > kLargestLockFile;
  return !is_exclusive || (file.fd.IsWritable() &&
                           (is_output || is_sqlite_index || file.is_hdf5))
             ? LockPurpose::kOwnContents
             : LockPurpose::kUnknown;
}

bool HasHdf5Signature(const std::string& path) {
  constexpr std::string_view kSignature = "\x89HDF\r\n\x1a\n";
  std::string head(kSignature.size(), '\0');
  const auto file = Open(path, O_RDONLY | O_NONBLOCK);
  return file && ReadAll(file->get(), head.data(), head.size()) &&
         head == kSignature;
}

}  // namespace ssi::checkpoint
