#include "job/front/front_link.h"

#include <unistd.h>

#include <cstring>
#include <span>
#include <utility>

#include "base/printable.h"

namespace ssi {

FrontLink::FrontLink(Loop& loop, UniqueFd socket, const Hooks& hooks) {
  auto hear = [heard = hooks.heard](std::span<const std::byte> data,
                                    const std::vector<UniqueFd>& fds) {
    FrontMessage message;
    if (data.size() >= sizeof message) {
      std::memcpy(&message, data.data(), sizeof message);
      const auto text = data.subspan(sizeof message);
      heard(message, {reinterpret_cast<const char*>(text.data()), text.size()},
            fds);
    }
  };
  if (socket.valid()) {
    socket_ = std::make_unique<MessageSocket>(loop, std::move(socket), hear,
                                              hooks.gone);
  }
}

void FrontLink::Tell(FrontMessage::Kind kind, int value) {
  FrontMessage message{kind, value};
  if (socket_) {
    (void)socket_->Send(std::as_bytes(std::span(&message, 1)));
  }
}

void FrontLink::SendText(FrontMessage::Kind kind, std::string_view text) {
  FrontMessage head{kind, 0};
  std::vector<std::byte> bytes(sizeof head + text.size());
  std::memcpy(bytes.data(), &head, sizeof head);
  std::memcpy(bytes.data() + sizeof head, text.data(), text.size());
  (void)socket_->Send(bytes);
}

void FrontLink::SendLog(std::string_view text) {
  // Well below the front end's limit for one message.
  constexpr std::size_t kMaxLogChunk = std::size_t{32} << 10;
  if (!socket_) {
    const std::string shown = PrintableLines(text);
    (void)WriteAll(STDERR_FILENO, shown.data(), shown.size());
    return;
  }
  for (; text.size() > kMaxLogChunk; text.remove_prefix(kMaxLogChunk)) {
    SendText(FrontMessage::Kind::kLog, text.substr(0, kMaxLogChunk));
  }
  SendText(FrontMessage::Kind::kLog, text);
}

}  // namespace ssi
