// What `ssictl mount` does for each of the kernel's requests, without libfuse.
// Errors carry an errno.
#ifndef SSI_FS_MOUNT_MOUNT_CALLS_H_
#define SSI_FS_MOUNT_MOUNT_CALLS_H_

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <optional>
#include <string>
#include <vector>

#include "fs/mount/mount_state.h"

namespace ssi::mfs {

// A handle on a node, or the contents of a file or directory of the mount's
// own.
struct OpenFile {
  std::shared_ptr<FileHostClient> node{};
  std::uint64_t handle = 0;
  bool bypasses_cache = false;
  std::string text{};
  std::vector<std::string> names{};
};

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

  explicit MountCalls(MountState& mount) : mount_(mount) {}

  [[nodiscard]] InodeTable& inodes() { return mount_.inodes(); }

  // Each Entry counts as a lookup.
  Result<Entry> LookUp(const Name& name);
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
  Status Link(Id id, const Name& name);
  Status Rename(const Name& from, const Name& to, unsigned flags);

  Result<OpenFile> Open(Id id, int flags);
  Result<std::pair<Entry, OpenFile>> Create(const Name& name, int flags,
                                            mode_t mode);
  static Result<std::string> Read(const OpenFile& file, std::size_t size,
                                  off_t offset);
  Result<std::size_t> Write(Id id, const OpenFile& file, std::string_view data,
                            off_t offset, int flags);
  Result<std::vector<Listed>> List(Id id, const OpenFile& file,
                                   std::size_t size, off_t offset);
  void Close(Id id, const OpenFile& file);

 private:
  Result<struct stat> StatOwn(const std::string& path);
  Result<OpenFile> OpenOwn(const std::string& path, int flags);
  Entry Remember(const Name& name, const std::shared_ptr<FileHostClient>& node,
                 const wire::FileFacts& facts);
  Status CallOnTwo(const Location& from, const Name& to, wire::FileCall call);
  void NoteNewName(const Name& name);

  MountState& mount_;
};

inline wire::FileCall CallOf(wire::FileCall::What what) {
  wire::FileCall call;
  call.set_what(what);
  return call;
}

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_MOUNT_CALLS_H_
