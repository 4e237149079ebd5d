#include "proto/control_link.h"

#include "proto/find_daemon.h"
#include "proto/message.h"

namespace ssi::proto {

ControlLink::ControlLink(Loop& loop, std::vector<std::string> socket_paths)
    : loop_(loop), paths_(std::move(socket_paths)), later_(loop) {}

Status ControlLink::Connect() {
  SSI_ASSIGN(UniqueFd socket, ConnectToDaemon(paths_));
  reader_ = {};
  socket_ = std::make_unique<MessageSocket>(
      loop_, std::move(socket),
      [this](std::span<const std::byte> data, const std::vector<UniqueFd>&) {
        OnMessage(data);
      },
      [this] { OnClosed(); });
  return {};
}

Status ControlLink::Send(const wire::Request& request) {
  if (!socket_) {
    SSI_TRY(Connect());
  }
  wire::JobMessage message;
  *message.mutable_request() = request;
  SSI_ASSIGN(auto bytes, EncodeMessage(message));
  return socket_->Send(bytes);
}

void ControlLink::Ask(wire::Request request, OnResponse on_response) {
  request.set_id(next_id_++);
  if (auto sent = Send(request); !sent) {
    later_.Call([on_response = std::move(on_response), error = sent.error()] {
      on_response(std::unexpected(error));
    });
    return;
  }
  waiting_[request.id()] = std::move(on_response);
}

void ControlLink::OnMessage(std::span<const std::byte> data) {
  wire::JobMessage message;
  auto whole = reader_.Read(data, message);
  if (!whole || !*whole || !message.has_response()) {
    return;
  }
  const wire::Response& response = message.response();
  auto waiting = waiting_.find(response.id());
  if (waiting == waiting_.end()) {
    return;
  }
  OnResponse on_response = waiting->second;
  if (!response.more()) {
    waiting_.erase(waiting);
  }
  if (response.error().empty()) {
    on_response(response);
  } else {
    on_response(Fail(ErrorCode::kDenied, "{}", response.error()));
  }
}

void ControlLink::OnClosed() {
  // Defer destroying the socket, because this is its own callback. The waiters
  // below may send new requests.
  later_.Call([socket = std::shared_ptr<MessageSocket>(std::move(socket_))] {});
  auto waiting = std::exchange(waiting_, {});
  for (const auto& [id, on_response] : waiting) {
    on_response(Fail(ErrorCode::kGone, "this node's ssid is gone"));
  }
}

}  // namespace ssi::proto
