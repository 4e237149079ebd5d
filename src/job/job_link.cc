#include "job/job_link.h"

#include <poll.h>

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/paths.h"
#include "base/unix_socket.h"
#include "proto/control_message.h"
#include "proto/find_daemon.h"
#include "proto/message.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Backoff for connection attempts.
constexpr Nanos kFirstPause = 50ms;
constexpr Nanos kLongestPause = 1s;

// The first exchange, before the loop runs.
Result<wire::Registered> Register(int socket, const wire::RegisterJob& job) {
  wire::JobMessage message;
  *message.mutable_register_job() = job;
  SSI_ASSIGN(auto bytes, proto::EncodeMessage(message));
  SSI_TRY(SendWithFds(socket, bytes, {}));
  constexpr int kLimitMs = 5000;
  pollfd ready{socket, POLLIN, 0};
  if (::poll(&ready, 1, kLimitMs) != 1) {
    return Fail(ErrorCode::kGone, "ssid does not answer");
  }
  SSI_ASSIGN(auto received, ReceiveWithFds(socket, MessageSocket::kMaxMessage));
  if (received.data.empty()) {
    return Fail(ErrorCode::kGone, "ssid closed the connection");
  }
  wire::JobMessage answer;
  SSI_TRY(proto::DecodeMessage(received.data, answer));
  if (!answer.has_registered()) {
    return Fail(ErrorCode::kProtocol, "unexpected reply from ssid");
  }
  if (!answer.registered().error().empty()) {
    return Fail(ErrorCode::kDenied, "{}", answer.registered().error());
  }
  return answer.registered();
}

}  // namespace

Result<std::unique_ptr<JobLink>> JobLink::Connect(Loop& loop,
                                                  const wire::RegisterJob& job,
                                                  wire::Registered& registered,
                                                  Hooks hooks) {
  SSI_ASSIGN(UniqueFd socket, proto::ConnectToDaemon(ControlSocketPaths()));
  SSI_ASSIGN(registered, Register(socket.get(), job));
  std::unique_ptr<JobLink> link(new JobLink(loop, std::move(hooks)));
  link->registered_ = true;
  link->Use(std::move(socket));
  return link;
}

Result<std::unique_ptr<JobLink>> JobLink::Continue(Loop& loop,
                                                   const Handover& begun,
                                                   wire::Registered& registered,
                                                   Hooks hooks) {
  UniqueFd socket(begun.daemon);
  wire::JobMessage answer;
  SSI_TRY(proto::DecodeMessage(std::span(begun.answer).first(begun.answer_size),
                               answer));
  registered = answer.registered();
  registered.clear_cpus();  // CMD is already pinned
  std::unique_ptr<JobLink> link(new JobLink(loop, std::move(hooks)));
  link->registered_ = true;
  link->Use(std::move(socket));
  return link;
}

std::unique_ptr<JobLink> JobLink::Await(Loop& loop, Hooks hooks) {
  std::unique_ptr<JobLink> link(new JobLink(loop, std::move(hooks)));
  link->ScheduleReconnect();
  return link;
}

JobLink::JobLink(Loop& loop, Hooks hooks)
    : loop_(loop),
      hooks_(std::move(hooks)),
      pause_(kFirstPause),
      again_(loop) {}

void JobLink::Use(UniqueFd socket) {
  socket_ = std::make_unique<MessageSocket>(
      loop_, std::move(socket),
      [this](std::span<const std::byte> data, const std::vector<UniqueFd>&) {
        OnMessage(data);
      },
      [this] { OnClosed(); });
}

// Polls, because no event announces a new daemon: even its directory may be
// recreated.
void JobLink::ScheduleReconnect() {
  again_.Start(pause_, [this] {
    pause_ = std::min(2 * pause_, kLongestPause);
    auto socket = proto::ConnectToDaemon(ControlSocketPaths());
    if (!socket) {
      ScheduleReconnect();
      return;
    }
    Use(*std::move(socket));
    wire::JobMessage message;
    *message.mutable_register_job() = hooks_.describe();
    (void)Send(message);
  });
}

void JobLink::OnRegistered(const wire::Registered& registered) {
  if (!registered.error().empty()) {
    spdlog::debug("the new ssid rejected the job: {}", registered.error());
    Drop();
    return;
  }
  registered_ = true;
  pause_ = kFirstPause;
  hooks_.on_registered(registered);
}

Status JobLink::Send(const wire::JobMessage& message) {
  return socket_ ? proto::SendControl(*socket_, message)
                 : Fail(ErrorCode::kGone, "this node's ssid is gone");
}

void JobLink::Ask(wire::Request request, OnResponse on_response) {
  if (!registered_) {
    on_response(Fail(ErrorCode::kGone, "this node's ssid is gone"));
    return;
  }
  request.set_id(next_id_++);
  wire::JobMessage message;
  *message.mutable_request() = request;
  if (auto status = Send(message); !status) {
    on_response(std::unexpected(status.error()));
    return;
  }
  waiting_[request.id()] = std::move(on_response);
}

void JobLink::Respond(const wire::Response& response) {
  wire::JobMessage message;
  *message.mutable_response() = response;
  (void)Send(message);
}

void JobLink::ReportMigration(std::int32_t pid, const std::string& command,
                              wire::HopStats hop) {
  wire::Request request;
  auto& made = *request.mutable_move_made();
  made.set_pid(pid);
  made.set_command(command);
  *made.mutable_hop() = std::move(hop);
  Ask(std::move(request), [](const auto& /*response*/) {});
}

void JobLink::ReportExit(const wire::ProcessEnded& ended) {
  wire::Request request;
  *request.mutable_process_ended() = ended;
  Ask(std::move(request), [](const auto& /*response*/) {});
}

void JobLink::ReportArrival(std::int32_t pid, const std::string& command,
                            const wire::JobHistory& history,
                            const std::string& node) {
  const auto& hops = history.stats().hops();
  if (!hops.empty() && hops.rbegin()->to() == node) {
    ReportMigration(pid, command, *hops.rbegin());
  }
}

void JobLink::OnMessage(std::span<const std::byte> data) {
  wire::JobMessage message;
  if (!proto::DecodeMessage(data, message)) {
    return;
  }
  if (message.has_registered()) {
    OnRegistered(message.registered());
  } else if (message.has_request()) {
    hooks_.on_request(message.request());
  } else if (message.has_response()) {
    auto waiting = waiting_.find(message.response().id());
    if (waiting != waiting_.end()) {
      auto on_response = std::move(waiting->second);
      waiting_.erase(waiting);
      on_response(message.response());
    }
  }
}

void JobLink::Drop() {
  socket_.reset();
  ScheduleReconnect();
}

void JobLink::OnClosed() {
  bool served = std::exchange(registered_, false);
  auto waiting = std::exchange(waiting_, {});
  for (auto& [id, on_response] : waiting) {
    on_response(Fail(ErrorCode::kGone, "this node's ssid is gone"));
  }
  if (served) {
    hooks_.on_closed();
  }
  Drop();
}

}  // namespace ssi
