// Home side of a remote mmap (fs/away/file_mapper.h). Inspects the fd with
// pidfd_getfd(2), and replies with the file's identity, an errno, or the reason
// why the process must come home. Called by HomeFiles.
#ifndef SSI_FS_HOME_MAP_REPLIES_H_
#define SSI_FS_HOME_MAP_REPLIES_H_

#include "base/ids.h"
#include "fs/mapped/mapped_files.h"
#include "fs/shared/hash_cache.h"
#include "proto/session.pb.h"

namespace ssi {

// Identifies the file that the remote process is mapping and adds it to
// `files`.
wire::MapFileReply ReplyToMap(HostPid pid, const wire::MapFileRequest& request,
                              MappedFiles& files, HashCache& hashes);

}  // namespace ssi

#endif  // SSI_FS_HOME_MAP_REPLIES_H_
