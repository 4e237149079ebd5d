// Shared directories for direct file system access (DFSA): directories that
// several nodes see under the same path, so that a remote process can use their
// files without going through home. JobDirectories finds the candidates at
// home; the guest supervisor verifies them and opens files in them.
#ifndef SSI_FS_SHARED_SHARED_DIRECTORIES_H_
#define SSI_FS_SHARED_SHARED_DIRECTORIES_H_

#include <fcntl.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/mounts.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared/file_inquiry.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/mount_view.h"

namespace ssi {

struct SharedDirectory {
  std::string path;
  std::uint64_t mount = 0;  // mount id on this node, from statx(2)
  // Another node's writes may take seconds to become visible (NFS). Such a
  // directory is shared only if it is static, or read-only on both nodes, and
  // then only for files that have been unchanged for a while.
  bool shows_late = false;
  std::uint64_t device = 0;   // st_dev
  bool waits = true;          // access may block on a file server
  bool read_only = false;     // mounted read-only
  bool is_static = false;     // at home: the user declared it unchanging
  bool appends_race = false;  // O_APPEND from two nodes can overwrite (CephFS)
  // Set below `ssictl mount`. Home has one such directory, the mount point,
  // which is its own prefix. A node has one for each of its local file systems,
  // and its own path follows the prefix MOUNT/NODE.
  std::string mount_prefix{};

  [[nodiscard]] bool IsInMount() const { return !mount_prefix.empty(); }
  // On a node: its own name for a path in this directory.
  [[nodiscard]] std::string LocalPathOf(const std::string& of) const;
  // On a node: the inode number that home sees for a file in this directory.
  [[nodiscard]] std::uint64_t InodeAtHome(const FileStat& file) const;
  [[nodiscard]] mfs::MountView view() const;

  bool operator==(const SharedDirectory&) const = default;
};
using SharedDirectories = std::vector<SharedDirectory>;

// Whether `path` is lexically inside one of the directories.
bool MayBeShared(const SharedDirectories& directories, const std::string& path);
// Returns the directory with the longest path that contains `path`, or null.
const SharedDirectory* InnermostDirectory(const SharedDirectories& directories,
                                          const std::string& path);
// Returns the directory that contains `path` on the same mount, or null.
const SharedDirectory* FindDirectory(const SharedDirectories& directories,
                                     const std::string& path,
                                     std::uint64_t mount);

// Returns the directories in which changes are made and seen without passing
// through home.
SharedDirectories CoherentDirectories(SharedDirectories directories);
// Whether access to any of the directories may block on a file server.
bool AnyMayBlock(const SharedDirectories& directories);

// Returns the `declared` directories and the mount points of cluster file
// systems.
std::vector<std::string> DirectoriesToShare(
    const std::vector<std::string>& declared, const Mounts& mounts);

// ---- verification on another node -------------------------------------------
// These functions may block on file servers, but no longer than `limit`.

// Home's view of the `paths` that can be shared.
struct InspectedDirectories {
  SharedDirectories directories;
  std::vector<std::string> missing;
};
Result<InspectedDirectories> InspectDirectories(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths);

// The query for other nodes. It must stay alive until they have checked it.
struct DirectoryQuestion {
  SharedDirectories directories;     // as the requester sees them
  std::vector<std::string> missing;  // paths that the requester lacks
  FileInquiry inquiry;
};
Result<DirectoryQuestion> AskForDirectories(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths = {},
    const std::string& mount_point = "");
// On the responding node, returns the query's directories that are the same
// there.
SharedDirectories FindDirectories(const FileQuestion& question,
                                  std::chrono::milliseconds limit);

SharedDirectories FindDirectories(const FileQuestion& question,
                                  const FileAnswer& answer,
                                  std::chrono::milliseconds limit);

// Whether the file's last change is too old for an NFS client to have missed.
bool IsSeenByAllClients(const FileStat& file);

// The flags of open(2) that a second open of the same file must have too: the
// access mode and the status flags.
inline constexpr int kReopenFlags =
    O_ACCMODE | O_APPEND | O_NONBLOCK | O_SYNC | O_DSYNC | O_DIRECT | O_NOATIME;

// Opens a regular file that another node has open in a shared directory, with
// the same flags. Fails with kUnsupported if the path leads to another file, or
// to a recently changed one whose changes may show late. A missing file fails
// too.
Result<UniqueFd> OpenShared(const SharedDirectories& directories,
                            const std::string& path, std::uint64_t inode,
                            int flags);

}  // namespace ssi

#endif  // SSI_FS_SHARED_SHARED_DIRECTORIES_H_
