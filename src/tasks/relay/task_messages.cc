#include "tasks/relay/task_messages.h"

#include <cstring>
#include <sstream>

#include "base/message_socket.h"
#include "base/unix_socket.h"

namespace ssi {

void SendTaskMessage(int socket, FrontMessage head, std::string_view text) {
  constexpr std::size_t kMaxText = std::size_t{32} << 10;
  std::string bytes(reinterpret_cast<const char*>(&head), sizeof head);
  bytes += text.substr(0, kMaxText);
  (void)SendWithFds(socket, std::as_bytes(std::span(bytes)), {});
}

Result<TaskMessage> ReceiveTaskMessage(int socket) {
  auto received = ReceiveWithFds(socket, MessageSocket::kMaxMessage);
  // If the peer has left a message unread, ECONNRESET precedes its last ones.
  if (received ? received->data.empty()
               : received.error().code != ErrorCode::kRetry) {
    received = ReceiveWithFds(socket, MessageSocket::kMaxMessage);
  }
  if (!received) {
    return std::unexpected(received.error());
  }
  TaskMessage message;
  const std::string_view bytes(
      reinterpret_cast<const char*>(received->data.data()),
      received->data.size());
  if (bytes.size() < sizeof message.head) {
    return Fail(ErrorCode::kGone, "the peer is gone");
  }
  std::memcpy(&message.head, bytes.data(), sizeof message.head);
  message.text = bytes.substr(sizeof message.head);
  return message;
}

std::string OnOneLine(std::string_view message) {
  std::istringstream lines{std::string(message)};
  std::string text;
  for (std::string line; std::getline(lines >> std::ws, line);) {
    text += (text.empty() ? "" : text.ends_with(':') ? " " : "; ") + line;
  }
  return text;
}

}  // namespace ssi
