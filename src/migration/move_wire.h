// Converts migration messages (messages.h) to and from protobuf
// (proto/session.proto). Used by the deputy and by RemoteProcess.
#ifndef SSI_MIGRATION_MOVE_WIRE_H_
#define SSI_MIGRATION_MOVE_WIRE_H_

#include "base/result.h"
#include "migration/messages.h"
#include "proto/session.pb.h"

namespace ssi::migration {

// `details` is sent with an Ask and ignored for other messages.
void ToWire(Role from, const Message& message, const wire::AskDetails& details,
            wire::Move& out);

struct ReceivedMove {
  Role from{};
  Message message;
};
// Returns kProtocol for an invalid kind, role or text. Human-readable texts
// from the peer are truncated to kMaxPeerText bytes.
Result<ReceivedMove> FromWire(const wire::Move& in);

inline constexpr std::size_t kMaxPeerText = 1024;

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MOVE_WIRE_H_
