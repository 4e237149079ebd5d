#ifndef SSI_FILES_HOME_MAP_REPLIES_H_
#define SSI_FILES_HOME_MAP_REPLIES_H_

#include "base/ids.h"
#include "fs/hash_cache.h"
#include "proto/session.pb.h"
#include "stand_in/mapped_files.h"

namespace ssi {

// Of a file that the process maps while it is away
// (remote/guest/file_mapper.h): what it is, and it is added to `files`; or
// bytes of one of those.
wire::MapFileReply ReplyToMap(HostPid pid, const wire::MapFileRequest& request,
                              MappedFiles& files, HashCache& hashes);

}  // namespace ssi

#endif  // SSI_FILES_HOME_MAP_REPLIES_H_
