#include "checkpoint/store/scratch_directory.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/flock_support.h"
#include "base/paths.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

// Returns the parent directory, in /dev/shm if that is writable.
std::string ScratchParent() {
  constexpr const char* kMemory = "/dev/shm";
  const std::string parent =
      ::access(kMemory, W_OK | X_OK) == 0 ? kMemory : RuntimeDir();
  return fmt::format("{}/ssi-scratch-{}", parent, ::geteuid());
}

// The assumed owner of a directory on a file system without locks.
enum class Unlockable : std::uint8_t { kOurs, kOthers };

// Returns an invalid fd if the directory is already locked or gone.
UniqueFd LockOf(const std::string& path, Unlockable unlockable) {
  struct stat locked {};
  struct stat named {};
  auto lock = Open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  const bool ours =
      lock &&
      (::flock(lock->get(), LOCK_EX | LOCK_NB) == 0 ||
       (unlockable == Unlockable::kOurs && IsFlockUnsupported(errno))) &&
      ::fstat(lock->get(), &locked) == 0 &&
      ::lstat(path.c_str(), &named) == 0 && locked.st_ino == named.st_ino;
  return ours ? *std::move(lock) : UniqueFd();
}

}  // namespace

void ScratchDirectory::RemoveStale() {
  RemoveStaleIn(ScratchParent());
}

void ScratchDirectory::RemoveStaleIn(const std::string& place) {
  // Anybody can create that name, e.g. as a link to the user's data.
  if (!CheckPrivateDir(place)) {
    return;
  }
  std::error_code error;
  for (fs::directory_iterator at(place, error), end; !error && at != end;
       at.increment(error)) {
    if (LockOf(at->path(), Unlockable::kOthers).valid()) {
      (void)RemoveDirectory(at->path());
    }
  }
  ::rmdir(place.c_str());  // only if empty
}

Result<ScratchDirectory> ScratchDirectory::Make() {
  RemoveStale();
  return MakeIn(ScratchParent());
}

Result<ScratchDirectory> ScratchDirectory::MakeIn(const std::string& place) {
  // Retry: another process may remove the new directory as stale before it is
  // locked, or remove the empty parent.
  constexpr int kMaxAttempts = 10;
  for (int tries = 0; tries < kMaxAttempts; ++tries) {
    const Status exists = MakePrivateDir(place);
    if (!exists && tries + 1 < kMaxAttempts) {
      continue;
    }
    SSI_TRY(exists);
    std::string path = place + "/XXXXXX";
    const bool made = ::mkdtemp(path.data()) != nullptr;
    if (!made && errno == ENOENT) {
      continue;
    }
    if (!made) {
      return FailErrno(errno, "create {}", path);
    }
    if (UniqueFd lock = LockOf(path, Unlockable::kOurs); lock.valid()) {
      return ScratchDirectory(std::move(path), std::move(lock));
    }
  }
  return Fail(ErrorCode::kRetry, "cannot lock a directory in {}", place);
}

ScratchDirectory::~ScratchDirectory() {
  if (!path_.empty()) {
    (void)RemoveDirectory(path_);
    ::rmdir(fs::path(path_).parent_path().c_str());
  }
}

}  // namespace ssi::checkpoint
