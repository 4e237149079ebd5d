// Transfers the files of a checkpoint image over a bulk connection, skipping
// holes (SEEK_DATA). JobDeparture sends and the job host receives. Both
// functions block, and run on a worker thread.
#ifndef SSI_JOB_WHOLE_IMAGE_TRANSFER_H_
#define SSI_JOB_WHOLE_IMAGE_TRANSFER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/bulk_message.h"
#include "proto/bulk_stream.h"

namespace ssi {

// Sends `paths`, relative to `directory`. Returns the number of data bytes.
Result<std::uint64_t> SendFiles(proto::BulkStream& stream,
                                const std::string& directory,
                                const std::vector<std::string>& paths);
// Creates the files in `directory`, with their modes, timestamps and holes. The
// directory must exist and contain none of them.
Status ReceiveFiles(proto::BulkStream& stream, const std::string& directory);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_IMAGE_TRANSFER_H_
