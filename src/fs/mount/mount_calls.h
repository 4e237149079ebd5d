// What `ssictl mount` does for each of the kernel's requests, without libfuse.
// Errors carry an errno.
#ifndef SSI_FS_MOUNT_MOUNT_CALLS_H_
#define SSI_FS_MOUNT_MOUNT_CALLS_H_

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "fs/mount/forwarded_locks.h"
#include "fs/mount/mount_state.h"
#include "fs/mount/open_file.h"
#include "fs/mount/same_at_home.h"

namespace ssi::mfs {

// Threads: any.
class MountCalls {
 public:
  using Id = InodeTable::Id;
  using Name = InodeTable::Name;
  struct Entry {
    Id id = 0;
    struct stat info {};
  };
  struct Listed {
    std::string name;
    struct stat info {};  // the inode and the type
    off_t next = 0;
  };

  MountCalls(MountState& mount, std::string own_node, SharedMappings mappings)
      : mount_(mount), own_node_(std::move(own_node)), mappings_(mappings) {}

  [[nodiscard]] InodeTable& inodes() { return mount_.inodes(); }
  [[nodiscard]] ForwardedLocks& locks() { return locks_; }

  // Each Entry counts as a lookup.
  Result<Entry> LookUp(const Name& name);
  // The kernel insists on the type that it has created, so this is no link.
  Result<Entry> LookUpCreated(const Name& name);
  // Only reads, writes and seeks have a `file`.
  Result<struct stat> Stat(Id id, const OpenFile* file);
  Result<std::string> ReadLink(Id id);
  Result<struct statvfs> Measure(Id id);

  // For calls that need only an inode, an entry or a handle. The mount's own
  // files allow what a shell's redirection needs.
  Result<wire::FileAnswer> CallOn(Id id, wire::FileCall call);
  Result<wire::FileAnswer> CallOn(const Name& name, wire::FileCall call);
  static Result<wire::FileAnswer> CallOn(const OpenFile& file,
                                         wire::FileCall call);
  Status Remove(const Name& name);
  Status Link(Id id, const Name& name);
  Status Rename(const Name& from, const Name& to, unsigned flags);

  Result<OpenFile> Open(Id id, int flags);
  Result<std::pair<Entry, OpenFile>> Create(const Name& name, int flags,
                                            mode_t mode);
  static Result<std::string> Read(const OpenFile& file, std::size_t size,
                                  off_t offset);
  static Result<std::size_t> Write(const OpenFile& file, std::string_view data,
                                   off_t offset, int flags);
  // Stops waiting for the migration once `is_being_stopped` says so.
  Result<std::size_t> WriteOwn(Id id, std::string_view data,
                               const IsInterrupted& is_being_stopped);
  Result<std::vector<Listed>> List(Id id, const OpenFile& file,
                                   std::size_t size, off_t offset);
  void Close(Id id, const OpenFile& file);

 private:
  Result<OpenFile> OpenOwn(const std::string& path, int flags);
  OpenFile AddOpenFile(Id id, const Location& location,
                       const wire::FileAnswer& answer, int flags);
  Result<Entry> LookUpNode(const Name& name);
  Result<bool> IsSameAtHome(const Location& directory, const Name& name,
                            const wire::FileFacts& facts);
  Entry RememberLink(const std::string& target);
  Status CheckIsNoLink(const Name& name);
  Entry Remember(const Name& name, const std::shared_ptr<FileHostClient>& node,
                 const wire::FileFacts& facts);
  Status CallOnTwo(const Location& from, const Name& to, wire::FileCall call);
  void NoteNewName(const Name& name);

  MountState& mount_;
  std::string own_node_;
  SharedMappings mappings_;
  ForwardedLocks locks_;
  SameAtHome home_;
  std::mutex mutex_;
  // The top directory of each node; guarded by mutex_.
  std::map<std::string, wire::FileFacts> tops_;
};

inline wire::FileCall CallOf(wire::FileCall::What what) {
  wire::FileCall call;
  call.set_what(what);
  return call;
}

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_MOUNT_CALLS_H_
