#include "tasks/host/home_link.h"

#include "proto/session_context.h"
#include "tasks/messages.h"

namespace ssi::tasks {

void HomeLink::SetKey(const std::string& key) {
  if (key.size() == proto::kKeySize) {
    key_ = proto::Key::FromBytes(
        std::as_bytes(std::span(key)).first<proto::kKeySize>());
  }
}

void HomeLink::Accept(const wire::GuestConnection& connection, UniqueFd socket,
                      Nanos silence) {
  constexpr std::size_t kMaxCandidates = 8;
  if (!key_ || candidates_.size() >= kMaxCandidates) {
    return;
  }
  const auto context = ContextOf(connection, *key_);
  if (!context) {
    return;
  }
  if (PurposeOf(connection) == proto::Purpose::kBulk) {
    hooks_.on_tunnel(std::move(socket), *context, silence);
    return;
  }
  const auto candidate = candidates_.emplace(candidates_.end());
  proto::Channel::Callbacks callbacks;
  callbacks.on_open = [this, candidate](const Status& opened) {
    if (opened) {
      state_ = State::kDetached;
      channel_ = std::move(*candidate);
    }
    candidates_.erase(candidate);
  };
  callbacks.on_frame = [this](const proto::FrameHeader& header,
                              std::span<const std::byte> payload) {
    ToHost message;
    if (header.type == kTaskFrame && proto::DecodeMessage(payload, message) &&
        (is_attached() || message.has_setup())) {
      if (message.has_setup()) {
        channel_->RelaxHeartbeat(Nanos(message.setup().silence()));
      }
      hooks_.on_message(message);
    }
  };
  callbacks.on_closed = [this](const Error& /*error*/) {
    state_ = State::kDetached;
    hooks_.on_lost();
  };
  *candidate =
      proto::Channel::Server(loop_, std::move(socket), *context,
                             std::move(callbacks), {.silence = silence});
}

void HomeLink::Send(const ToHome& message) {
  if (message.has_welcome() && message.welcome().error().empty()) {
    state_ = State::kAttached;
  }
  if (is_attached() || message.has_welcome()) {
    (void)SendTaskMessage(*channel_, message);
  }
}

}  // namespace ssi::tasks
