#ifndef SSI_FILES_HOME_MAP_REPLIES_H_
#define SSI_FILES_HOME_MAP_REPLIES_H_

#include "base/ids.h"
#include "fs/hash_cache.h"
#include "proto/session.pb.h"
#include "stand_in/mapped_files.h"

namespace ssi {

// What file it is that the process maps while it is away
// (files/away/file_mapper.h). It is added to `files`.
wire::MapFileReply ReplyToMap(HostPid pid, const wire::MapFileRequest& request,
                              MappedFiles& files, HashCache& hashes);

}  // namespace ssi

#endif  // SSI_FILES_HOME_MAP_REPLIES_H_
