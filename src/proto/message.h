// Protobuf messages as payloads of frames.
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

// A receiver rejects a whole message for one `string` field that is not UTF-8,
// and texts quote users' paths. So such fields are sent as ValidUtf8 makes
// them, here and by EncodeMessage. A path that the receiver uses belongs in a
// `bytes` field.
std::string Serialize(const google::protobuf::MessageLite& message);

// kInvalid where it would be over `limit`: what does not fit a frame is sent
// another way, never in part.
Result<std::vector<std::byte>> EncodeMessage(
    const google::protobuf::MessageLite& message,
    std::size_t limit = kMaxFrame);

// kProtocol where `bytes` are over `limit` or no such message. On failure
// `message` is empty.
Status DecodeMessage(std::span<const std::byte> bytes,
                     google::protobuf::MessageLite& message,
                     std::size_t limit = kMaxFrame);

}  // namespace ssi::proto

#endif  // SSI_PROTO_MESSAGE_H_
