// Files that hold a message with a format and a checksum.
#ifndef SSI_TASKS_SUBMITTED_STORED_H_
#define SSI_TASKS_SUBMITTED_STORED_H_

#include <string>

#include <google/protobuf/message_lite.h>

#include "base/result.h"

namespace ssi::queue {

// Atomically, and durably but for the directory's entry.
Status WriteStored(const std::string& path,
                   const google::protobuf::MessageLite& message);
Status ReadStored(const std::string& path,
                  google::protobuf::MessageLite& message);
Status SyncEntries(const std::string& directory);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_STORED_H_
