#include "fs/mount/file_host_client.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/loop.h"
#include "proto/bulk_message.h"
#include "proto/dial.h"

namespace ssi::mfs {

namespace {

constexpr std::size_t kMaxIdleConnections = 8;
// TCP_USER_TIMEOUT. By default TCP would retransmit for 15 minutes, and file
// accesses would hang that long.
constexpr int kUserTimeoutMillis = 20'000;

Result<std::unique_ptr<proto::BulkStream>> ConnectTo(
    const wire::SessionOpened& where) {
  Loop loop;
  std::optional<Result<proto::Dial::Dialed>> dialed;
  const proto::Dial dial(loop, where, proto::Purpose::kBulk,
                         [&dialed](Result<proto::Dial::Dialed> made) {
                           dialed = std::move(made);
                         });
  loop.run();
  if (!dialed) {
    return Fail(ErrorCode::kGone, "no connection");
  }
  if (!*dialed) {
    return std::unexpected(dialed->error());
  }
  (void)::setsockopt((*dialed)->socket.get(), IPPROTO_TCP, TCP_USER_TIMEOUT,
                     &kUserTimeoutMillis, sizeof kUserTimeoutMillis);
  SSI_ASSIGN(auto stream,
             proto::BulkStream::Client(std::move((*dialed)->socket),
                                       (*dialed)->context));
  SSI_TRY(stream->Handshake());
  return stream;
}

bool ChangesNothing(const wire::FileCall& call) {
  return call.what() <= wire::FileCall::READ ||
         call.what() == wire::FileCall::READ_DIRECTORY ||
         call.what() == wire::FileCall::TEST_RANGE ||
         call.what() == wire::FileCall::FIND_ORIGIN;
}

wire::FileAnswer Failed(int error) {
  wire::FileAnswer answer;
  answer.set_error(error);
  return answer;
}

}  // namespace

FileHostClient::Connection FileHostClient::TakeIdle() {
  const std::scoped_lock lock(mutex_);
  while (!idle_.empty()) {
    Connection connection = std::move(idle_.back());
    idle_.pop_back();
    if (connection->IsPeerConnected()) {
      return connection;
    }
  }
  return nullptr;
}

// A session lasts as long as any of its connections. Its open files are lost
// when it ends.
Result<FileHostClient::Connection> FileHostClient::Connect() {
  for (const bool again : {true, false}) {
    SSI_ASSIGN(wire::SessionOpened session, Session());
    auto made = ConnectTo(session);
    if (made || !again) {
      return made;
    }
    const std::scoped_lock lock(mutex_);
    if (session_.session() == session.session()) {
      session_.Clear();
      idle_.clear();  // they would not know the next session's open files
    }
  }
  return Fail(ErrorCode::kGone, "no connection");
}

// Returns the session, with a fresh connection number.
Result<wire::SessionOpened> FileHostClient::Session() {
  const std::scoped_lock lock(mutex_);
  if (session_.key().empty()) {
    SSI_ASSIGN(session_, open_());
  }
  session_.set_number(++connections_);
  return session_;
}

wire::FileAnswer FileHostClient::Make(const wire::FileCall& call) {
  const Nanos start = SystemClock().Monotonic();
  wire::FileAnswer answer = Exchange(call);
  on_waited_(SystemClock().Monotonic() - start);
  return answer;
}

wire::FileAnswer FileHostClient::Exchange(const wire::FileCall& call) {
  for (const bool again : {true, false}) {
    // What broke one idle connection has probably broken the others.
    Connection connection = again ? TakeIdle() : nullptr;
    if (!connection) {
      auto made = Connect();
      if (!made) {
        spdlog::warn("{}", made.error().message);
        return Failed(made.error().sys_errno == EACCES ? EACCES : EHOSTDOWN);
      }
      connection = *std::move(made);
    }
    wire::FileAnswer answer;
    if (proto::SendMessage(*connection, call) &&
        proto::ReceiveMessage(*connection, answer)) {
      const std::scoped_lock lock(mutex_);
      if (idle_.size() < kMaxIdleConnections) {
        idle_.push_back(std::move(connection));
      }
      return answer;
    }
    if (!again || !ChangesNothing(call)) {
      break;
    }
  }
  return Failed(EIO);
}

}  // namespace ssi::mfs
