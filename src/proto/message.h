// Encodes and decodes protobuf messages, with a size limit and UTF-8 repair.
// Used by the supervisors and the daemon for frame payloads and control
// messages.
#ifndef SSI_PROTO_MESSAGE_H_
#define SSI_PROTO_MESSAGE_H_

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <google/protobuf/message_lite.h>

#include "base/result.h"
#include "proto/frame.h"

namespace ssi::proto {

// Serializes `message`. A receiver rejects a whole message if one `string`
// field is not UTF-8, and texts quote users' paths, so this function and
// EncodeMessage repair such fields with ValidUtf8. A path that the receiver
// uses belongs in a `bytes` field.
std::string Serialize(const google::protobuf::MessageLite& message);

// Fails with kInvalid if the size exceeds `limit`. Messages are never
// truncated; larger data needs another transport.
Result<std::vector<std::byte>> EncodeMessage(
    const google::protobuf::MessageLite& message,
    std::size_t limit = kMaxFrame);

// Fails with kProtocol if `bytes` exceeds `limit` or is malformed, leaving
// `message` empty.
Status DecodeMessage(std::span<const std::byte> bytes,
                     google::protobuf::MessageLite& message,
                     std::size_t limit = kMaxFrame);

}  // namespace ssi::proto

#endif  // SSI_PROTO_MESSAGE_H_
