// Length-prefixed protobuf messages on a bulk connection. Both functions block.
// Used for whole-job migration (job/whole) and by mfs.
#ifndef SSI_PROTO_BULK_MESSAGE_H_
#define SSI_PROTO_BULK_MESSAGE_H_

#include <google/protobuf/message_lite.h>

#include "base/result.h"
#include "proto/bulk_stream.h"

namespace ssi::proto {

Status SendMessage(BulkStream& stream,
                   const google::protobuf::MessageLite& message);
Status ReceiveMessage(BulkStream& stream,
                      google::protobuf::MessageLite& message);

}  // namespace ssi::proto

#endif  // SSI_PROTO_BULK_MESSAGE_H_
