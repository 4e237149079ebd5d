#include "node/control/control_client.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>

#include "base/message_socket.h"
#include "base/unix_socket.h"
#include "process/procfs/sched_time.h"
#include "proto/control_message.h"
#include "proto/find_daemon.h"
#include "proto/message.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// A running daemon reads a request within this time, even on a busy machine.
constexpr auto kReadLimit = 10s;

// For how long the daemon has been running or waiting for a CPU.
std::chrono::nanoseconds BusyTimeOfPeer(int socket) {
  const auto peer = CredentialsOf(socket);
  return peer ? BusyTimeOf(HostPid{peer->pid}) : Nanos(0);
}

// The limit starts over while the daemon is busy for most of it: that is an
// overloaded machine, and not a daemon that is stuck.
bool IsReady(int socket, std::chrono::milliseconds limit) {
  constexpr int kMaxRounds = 12;
  pollfd ready{socket, POLLIN, 0};
  const int wait = limit.count() < 0 ? -1 : static_cast<int>(limit.count());
  for (int round = 0; round < kMaxRounds; ++round) {
    const auto before = BusyTimeOfPeer(socket);
    if (const int got = ::poll(&ready, 1, wait); got != 0) {
      return got == 1;
    }
    if (BusyTimeOfPeer(socket) - before <= limit / 2) {
      break;
    }
  }
  return false;
}

// Waits up to `limit`, or forever if it is negative. Gives up early if the
// daemon has not even read the request (SIOCOUTQ, unix(7)).
Status AwaitAnswer(int socket, std::chrono::milliseconds limit) {
  bool longer = limit < 0ms || limit > kReadLimit;
  if (longer) {
    if (IsReady(socket, kReadLimit)) {
      return {};
    }
    int unread = 0;
    if (::ioctl(socket, SIOCOUTQ, &unread) == 0 && unread > 0) {
      return Fail(ErrorCode::kGone,
                  "ssid has not read the request within {} s: it is stopped, "
                  "or has no descriptors left; see its log",
                  kReadLimit.count());
    }
  }
  if (!IsReady(socket, limit > kReadLimit ? limit - kReadLimit : limit)) {
    return Fail(ErrorCode::kGone, "ssid did not answer within {} s",
                limit.count() / 1000);
  }
  return {};
}

Result<UniqueFd> SendRequest(const std::vector<std::string>& socket_paths,
                             const wire::Request& request) {
  SSI_ASSIGN(UniqueFd socket, proto::ConnectToDaemon(socket_paths));
  wire::JobMessage message;
  *message.mutable_request() = request;
  message.mutable_request()->set_id(1);
  SSI_ASSIGN(auto bytes, proto::EncodeMessage(message));
  SSI_TRY(SendWithFds(socket.get(), bytes, {}));
  return socket;
}

Result<wire::Response> ReadResponse(int socket) {
  wire::JobMessage answer;
  proto::ControlReader reader;
  Result<bool> whole = false;
  while (whole && !*whole) {
    SSI_ASSIGN(auto received,
               ReceiveWithFds(socket, MessageSocket::kMaxMessage));
    whole = reader.Read(received.data, answer);
  }
  if (!whole || !answer.has_response()) {
    return Fail(ErrorCode::kGone, "ssid closed the connection");
  }
  if (!answer.response().error().empty()) {
    return std::unexpected(Error{ErrorCode::kDenied, answer.response().error(),
                                 answer.response().code()});
  }
  return std::move(*answer.mutable_response());
}

}  // namespace

Result<wire::Response> AskDaemon(
    const std::vector<std::string>& socket_paths, const wire::Request& request,
    std::chrono::milliseconds limit,
    const std::function<void(const wire::Response&)>& on_more) {
  SSI_ASSIGN(UniqueFd socket, SendRequest(socket_paths, request));
  for (;;) {
    SSI_TRY(AwaitAnswer(socket.get(), limit));
    SSI_ASSIGN(auto response, ReadResponse(socket.get()));
    if (!response.more()) {
      return response;
    }
    if (on_more) {
      on_more(response);
    }
  }
}

Result<wire::Response> AskDaemon(
    const std::string& socket_path, const wire::Request& request,
    std::chrono::milliseconds limit,
    const std::function<void(const wire::Response&)>& on_more) {
  return AskDaemon(std::vector{socket_path}, request, limit, on_more);
}

Status FollowDaemon(const std::vector<std::string>& socket_paths,
                    const wire::Request& request,
                    const std::function<bool(const wire::Response&)>& more) {
  SSI_ASSIGN(UniqueFd socket, SendRequest(socket_paths, request));
  for (;;) {
    SSI_ASSIGN(auto response, ReadResponse(socket.get()));
    if (!more(response)) {
      return {};
    }
  }
}

}  // namespace ssi
