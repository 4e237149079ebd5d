// Fragmentation and reassembly of messages on the control socket, which limits
// the packet size. Used by the daemon's control server and by its clients.
#ifndef SSI_PROTO_CONTROL_MESSAGE_H_
#define SSI_PROTO_CONTROL_MESSAGE_H_

#include <cstddef>
#include <span>
#include <string>

#include "base/message_socket.h"
#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::proto {

// Sends `message`, in fragments if necessary. A response that is too large even
// for that is replaced by an error response, because a client is waiting.
Status SendControl(MessageSocket& socket, const wire::JobMessage& message);

// Reassembles the messages sent by SendControl.
class ControlReader {
 public:
  // Returns false if more fragments are needed.
  Result<bool> Read(std::span<const std::byte> data, wire::JobMessage& message);

 private:
  std::string parts_;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_CONTROL_MESSAGE_H_
