// A version of a home file that guests read, and the table in which
// FileDataServer finds it. HomeCache creates the versions.
#ifndef SSI_FS_CACHE_CACHED_VERSION_H_
#define SSI_FS_CACHE_CACHED_VERSION_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "fs/shared/file_hash.h"

namespace ssi {

// The contents of a file for as long as they do not change. Unlike the version
// of a mapped file, it does not keep the file open, so it can outlive its
// readers: an open file keeps its blocks when removed, and on NFS a name too.
//
// Owner:   HomeCache and the readers.
// Threads: any.
class CachedVersion {
 public:
  using Fd = std::shared_ptr<const UniqueFd>;

  CachedVersion(std::uint32_t number, const FileIdentity& identity,
                Nanos time_to_settle)
      : number_(number),
        identity_(identity),
        settles_at_(std::chrono::steady_clock::now() + time_to_settle),
        is_settled_(time_to_settle == Nanos()) {}

  [[nodiscard]] std::uint32_t number() const { return number_; }
  [[nodiscard]] const FileIdentity& identity() const { return identity_; }

  // The readers own the fds, one for each hard link that is in use.
  void AddFd(const std::string& path, const Fd& fd);
  // These return null if there is no such reader.
  [[nodiscard]] Fd FindFd(const std::string& path) const;
  [[nodiscard]] Fd AnyFd() const;

  // Like AnyFd, but blocks until no further change can have the same
  // timestamps, and the NFS client has learned of those that had.
  Fd SettledFd();
  // Whether the NFS client would still read the data that nodes have fetched.
  bool IsUnchangedOnClient(const UniqueFd& file);

 private:
  // Pages that the client had beforehand may miss a write that came within one
  // tick of the timestamps. Those that it has read after dropping them do not.
  enum class Fetched : std::uint8_t { kNothing, kEarlierPages, kFreshPages };

  std::atomic<Fetched> fetched_ = Fetched::kNothing;
  std::uint32_t number_;
  FileIdentity identity_;
  std::chrono::steady_clock::time_point settles_at_;
  std::atomic<bool> is_settled_;
  mutable std::mutex mutex_;
  std::map<std::string, Fd::weak_type> fds_;  // guarded by mutex_
};

// Includes stale versions that still have readers.
//
// Owner:   shared by HomeCache and each FileDataServer.
// Threads: any.
class CachedVersions {
 public:
  void Add(const std::shared_ptr<CachedVersion>& version);
  [[nodiscard]] std::shared_ptr<CachedVersion> Find(std::uint32_t number) const;

 private:
  mutable std::mutex mutex_;
  std::map<std::uint32_t, std::weak_ptr<CachedVersion>> versions_;
};

}  // namespace ssi

#endif  // SSI_FS_CACHE_CACHED_VERSION_H_
