// A checkpoint on its way to another node, on the connection for memory.
// Everything here blocks, and is called beside the loop.
#ifndef SSI_JOB_WHOLE_SENT_IMAGE_H_
#define SSI_JOB_WHOLE_SENT_IMAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/bulk_message.h"
#include "proto/bulk_stream.h"

namespace ssi {

// The files `paths`, each below `directory`. How many bytes they had.
Result<std::uint64_t> SendFiles(proto::BulkStream& stream,
                                const std::string& directory,
                                const std::vector<std::string>& paths);
// Writes them below `directory`, which is there and has none of them, with their
// modes, times and holes.
Status ReceiveFiles(proto::BulkStream& stream, const std::string& directory);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_SENT_IMAGE_H_
