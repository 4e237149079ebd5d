#include "tasks/containers/container_client.h"

#include "base/container_paths.h"
#include "base/message_socket.h"
#include "base/unix_socket.h"
#include "tasks/relay/task_messages.h"

namespace ssi {

namespace {

Result<UniqueFd> CallContainerServer(FrontMessage::Kind kind,
                                     const std::string& text) {
  SSI_ASSIGN(UniqueFd socket, ConnectUnix(ContainerSocketPath()));
  SSI_TRY(SetNonBlocking(socket.get(), false));
  SendTaskMessage(socket.get(), {kind}, text);
  return socket;
}

}  // namespace

Result<LeasedContainer> LeaseContainer(const checkpoint::Container& wanted) {
  SSI_ASSIGN(UniqueFd socket, CallContainerServer(FrontMessage::Kind::kGo, ""));
  SSI_TRY(SendContainer(socket.get(), wanted));
  SSI_ASSIGN(const TaskMessage answer, ReceiveTaskMessage(socket.get()));
  if (answer.head.kind != FrontMessage::Kind::kStarted) {
    return Fail(ErrorCode::kUnsupported, "{}", answer.text);
  }
  SSI_ASSIGN(const TaskMessage output, ReceiveTaskMessage(socket.get()));
  SSI_ASSIGN(auto inside, ReceiveContainer(socket.get()));
  return LeasedContainer{std::move(socket), std::move(inside), output.text,
                         answer.text};
}

void WarnOfRealContainer(const std::string& reason) {
  if (const auto socket = CallContainerServer(
          FrontMessage::Kind::kLog,
          "it cannot be saved while this container runs: " + reason)) {
    (void)ReceiveTaskMessage(socket->get());  // until it has been passed on
  }
}

std::string ContainerSocketPath() {
  return fmt::format("{}socket", kContainerDirectory);
}

Status SendContainer(int socket, const checkpoint::Container& container) {
  const std::string bytes = container.SerializeAsString();
  return SendWithFds(socket, std::as_bytes(std::span(bytes)), {});
}

Result<checkpoint::Container> ReceiveContainer(int socket) {
  SSI_ASSIGN(const auto message,
             ReceiveWithFds(socket, MessageSocket::kMaxMessage));
  checkpoint::Container container;
  if (message.data.empty() ||
      !container.ParseFromArray(message.data.data(),
                                static_cast<int>(message.data.size()))) {
    return Fail(ErrorCode::kProtocol,
                "the description of a container was lost");
  }
  return container;
}

}  // namespace ssi
