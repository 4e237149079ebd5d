// Hands a job's files from one client of a network file system to another. NFS
// caches names, attributes and pages, and keeps stale pages for as long as a
// file is open for writing (nfs(5)). Used on both sides of a whole-job
// migration, when a remote job ends, and before a restart.
#ifndef SSI_CHECKPOINT_FILES_CLIENT_CACHES_H_
#define SSI_CHECKPOINT_FILES_CLIENT_CACHES_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Whether other machines may see the file system of `path`.
bool IsOnNetworkFileSystem(const std::string& path);

// Sends the stopped processes' dirty pages to the file servers, and lists the
// paths that they use there in `manifest`.
Status FlushJobFiles(std::span<const HostPid> processes, Manifest& manifest);

// Discards the file's clean pages.
void DropCachedPages(int fd);
// Also fetches its attributes from the server. Does nothing for a local file.
void RevalidateFile(int fd);
// Revalidates `paths`, a bounded number of entries below and beside them, and
// the files on their mounts that the user's processes have open for writing.
void RevalidatePaths(const std::vector<std::string>& paths);
// Likewise for all paths that the manifest names.
void RevalidateJobFiles(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_CLIENT_CACHES_H_
