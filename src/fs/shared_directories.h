// Folders that several nodes see under the same names, so that a program can
// use the files there wherever it computes.
#ifndef SSI_FS_SHARED_DIRECTORIES_H_
#define SSI_FS_SHARED_DIRECTORIES_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/file_inquiry.h"
#include "fs/mounts.h"

namespace ssi {

struct SharedDirectory {
  std::string path;
  std::uint64_t mount = 0;  // of this node's, as statx(2) tells it
  // What another node writes may show some seconds later (NFS). Such a folder
  // is shared only if it is static, or read-only on both nodes, and then only
  // files that nobody has changed for a while.
  bool shows_late = false;
  std::uint64_t device = 0;   // of its file system, as stat(2) tells it
  bool waits = true;          // maybe, for a file server
  bool read_only = false;     // it is mounted so
  bool is_static = false;     // at home: the user says that nobody changes it
  bool appends_race = false;  // O_APPEND from two nodes can overwrite (CephFS)

  bool operator==(const SharedDirectory&) const = default;
};
using SharedDirectories = std::vector<SharedDirectory>;

// Whether that is in one of them by its name.
bool MayBeShared(const SharedDirectories& directories, const std::string& path);
// The one that it is in, on the same mount; null: there is none.
const SharedDirectory* FindDirectory(const SharedDirectories& directories,
                               const std::string& path, std::uint64_t mount);

// Those in which changes are made and seen without passing through home.
SharedDirectories CoherentDirectories(SharedDirectories directories);
// Whether one who looks into them may have to wait for a file server.
bool AnyWaits(const SharedDirectories& directories);

// Those that users have `declared`, and where file systems are mounted that are
// made for it.
std::vector<std::string> DirectoriesToShare(
    const std::vector<std::string>& declared, const Mounts& mounts);

// ---- whether another node sees the same -------------------------------------
// All of these may wait for file servers, but not longer than `limit`.

// The question to other nodes. They must have looked before it is destroyed.
struct DirectoryQuestion {
  SharedDirectories directories;             // of the node that asks
  std::vector<std::string> missing;  // that it does not have itself
  FileInquiry inquiry;
};
Result<DirectoryQuestion> AskForDirectories(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths = {});
// On another node: those of the question that are the same there.
SharedDirectories FindDirectories(const FileQuestion& question,
                          std::chrono::milliseconds limit);

// Opens a regular file that another node has open in one of them, with the same
// flags. kUnsupported where there is another file, or none, or one that was
// changed a moment ago and may show that late.
Result<UniqueFd> OpenShared(const SharedDirectories& directories,
                            const std::string& path, std::uint64_t inode,
                            int flags);

}  // namespace ssi

#endif  // SSI_FS_SHARED_DIRECTORIES_H_
