#include "tasks/batch/line_server.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>

#include "base/files.h"
#include "base/unix_socket.h"
#include "process/procfs/stat_fields.h"
#include "proto/message.h"

namespace ssi::batch {

namespace {

// Batches in other pid namespaces may have the same pid.
std::string LineSocketOf(pid_t batch) {
  const auto stat = StatFields::ReadThread(HostPid{batch});
  const auto started = stat ? stat->started() : std::nullopt;
  return '\0' + fmt::format("ssi-batch-{}-{}", batch,
                            started.value_or(Nanos(0)).count());
}

// Anybody can connect to an abstract name, or bind it.
bool IsPeerThisUser(const UniqueFd& socket) {
  const auto peer = CredentialsOf(socket.get());
  return peer && peer->uid == ::getuid();
}

}  // namespace

std::optional<LineId> LineId::Parse(std::string_view text) {
  const auto dot = text.find('.');
  if (dot == std::string_view::npos) {
    return std::nullopt;
  }
  const auto batch = ParseNumber<pid_t>(text.substr(0, dot));
  const auto serial = ParseNumber<std::uint64_t>(text.substr(dot + 1));
  return batch && serial && *batch > 0 ? std::optional(LineId{*batch, *serial})
                                       : std::nullopt;
}

std::string LineId::Text() const {
  return fmt::format("{}.{}", batch, serial);
}

Status LineServer::Listen() {
  SSI_ASSIGN(UniqueFd socket, ListenUnix(LineSocketOf(::getpid())));
  listener_ =
      proto::Listener::Of(loop_, std::move(socket),
                          std::bind_front(&LineServer::OnConnection, this));
  return {};
}

void LineServer::OnConnection(UniqueFd socket) {
  if (!IsPeerThisUser(socket)) {
    return;
  }
  const auto client = clients_.emplace(clients_.end());
  const auto answer = [this, &own = *client](
                          std::span<const std::byte> data,
                          const std::vector<UniqueFd>& /*fds*/) {
    tasks::LineRequest request;
    (void)proto::DecodeMessage(data, request);  // an empty one names no line
    if (const auto bytes = proto::EncodeMessage(handler_(request));
        bytes && own) {
      (void)own->Send(*bytes);
    }
  };
  client->emplace(loop_, std::move(socket), answer,
                  [this, client] { clients_.erase(client); });
}

Result<tasks::OutputAnswer> AskAboutLine(pid_t batch,
                                         const tasks::LineRequest& request) {
  constexpr int kLimitMs = 5000;
  const auto gone = std::unexpected(
      Error{ErrorCode::kGone,
            "no running batch has such a line (see ssictl tasks)", ESRCH});
  const auto socket = ConnectUnix(LineSocketOf(batch));
  SSI_ASSIGN(const auto bytes, proto::EncodeMessage(request));
  if (!socket || !IsPeerThisUser(*socket) ||
      !SendWithFds(socket->get(), bytes, {})) {
    return gone;
  }
  if (pollfd ready{socket->get(), POLLIN, 0};
      ::poll(&ready, 1, kLimitMs) != 1) {
    return Fail(ErrorCode::kRetry,
                "batch {0} does not answer; if it is stopped, continue it with "
                "kill -CONT {0}",
                batch);
  }
  const auto received =
      ReceiveWithFds(socket->get(), MessageSocket::kMaxMessage);
  if (!received || received->data.empty()) {
    return gone;
  }
  tasks::LineAnswer answer;
  SSI_TRY(proto::DecodeMessage(received->data, answer));
  if (answer.is_gone()) {
    return gone;
  }
  return answer.output();
}

}  // namespace ssi::batch
