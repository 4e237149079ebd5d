// The inodes of `ssictl mount` that the kernel knows. No I/O.
#ifndef SSI_FS_MOUNT_INODE_TABLE_H_
#define SSI_FS_MOUNT_INODE_TABLE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "proto/files.pb.h"

namespace ssi::mfs {

class FileHostClient;

// Where an inode is, as far as the mount knows.
struct Location {
  std::shared_ptr<FileHostClient> node{};  // null for the mount's own files
  std::string path{};                      // on that node, or else in the mount
  wire::KnownInode inode{};
  std::string link{};  // the target, for a link of the mount's own

  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return path == "/" ? path + name : path + "/" + name;
  }
};

// An id is the same for all names of a file, so the kernel has one cache and
// one set of locks for it.
//
// Threads: any.
class InodeTable {
 public:
  using Id = std::uint64_t;
  static constexpr Id kRoot = 1;

  struct Name {
    Id parent = 0;
    std::string text{};
  };

  InodeTable();

  // Counts a lookup. `node` is set where the path of a node begins.
  void Remember(Id id, const Name& name, std::uint64_t number,
                std::shared_ptr<FileHostClient> node = nullptr);
  void RememberLink(Id id, const std::string& target);
  // Does nothing for an unknown id.
  void Rename(Id id, const Name& name);
  void Forget(Id id, std::uint64_t lookups);
  [[nodiscard]] Location Locate(Id id);

  void AddHandle(Id id, std::uint64_t handle, bool uses_cache);
  void RemoveHandle(Id id, std::uint64_t handle);
  [[nodiscard]] bool IsOpenWithCache(Id id);

  // The kernel drops a file's pages if its size or mtime has changed, but a
  // write can leave both as they are. Returns a number to add to that time
  // before a read, which is not 0 if the pages may be stale.
  std::uint32_t SkewFor(Id id, const wire::FileFacts& facts);

 private:
  struct Inode {
    std::shared_ptr<Inode> parent{};
    std::string name{};
    std::shared_ptr<FileHostClient> node{};
    std::uint64_t number = 0;
    std::uint64_t lookups = 0;
    std::string link{};
    std::map<std::uint64_t, bool> handles{};  // and whether each uses the cache
    // The ctime before the last read, unless a later write could get the same.
    std::optional<std::pair<std::int64_t, std::int64_t>> settled_at{};
  };

  void Move(const std::shared_ptr<Inode>& inode, const Name& name);
  std::shared_ptr<Inode> Find(Id id) const;

  std::mutex mutex_;  // guards all
  std::unordered_map<Id, std::shared_ptr<Inode>> inodes_;
  std::uint32_t skews_ = 0;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_INODE_TABLE_H_
