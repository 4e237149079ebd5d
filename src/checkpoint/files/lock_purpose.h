// Tells whether a task can be saved while it locks a shared file. A saved task
// holds no lock, and learns of other holders only if they change that very
// file. Called by SaveLockedFiles.
#ifndef SSI_CHECKPOINT_FILES_LOCK_PURPOSE_H_
#define SSI_CHECKPOINT_FILES_LOCK_PURPOSE_H_

#include <cstdint>
#include <string>

#include "process/procfs/fd_info.h"

namespace ssi::checkpoint {

struct LockedFile {
  std::string path;
  FdInfo fd;  // with the locks
  std::uint64_t size = 0;
  bool is_modified = false;  // while the task has run
  bool is_hdf5 = false;
};

enum class LockPurpose : std::uint8_t {
  kOwnContents,  // it guards the file itself
  kSqlite,       // likewise, with the journals beside it
  kUnknown,      // it may guard anything, as a lock file does
};

// These two are pure.
bool IsLockOfSqlite(const FdInfo& fd);
LockPurpose PurposeOfLock(const LockedFile& file);

bool HasHdf5Signature(const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_LOCK_PURPOSE_H_
