#include "checkpoint/criu/criu_client.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/files.h"
#include "checkpoint/criu/criu_messages.h"
#include "checkpoint/criu_rpc.pb.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kDumpLog = "dump.log";
constexpr const char* kRestoreLog = "restore.log";
constexpr int kWarnings = 2;  // CRIU log level
constexpr int kNoNetworkLock = 3;

Status Send(int socket, const criu::Request& request) {
  std::string bytes = request.SerializeAsString();
  if (::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) < 0) {
    return FailErrno(errno, "send a request to criu");
  }
  return {};
}

Result<criu::Answer> Receive(int socket) {
  std::array<char, 65536> buffer;
  for (;;) {
    ssize_t n = ::recv(socket, buffer.data(), buffer.size(), 0);
    if (n < 0 && errno == EINTR) {
      continue;
    }
    if (n < 0 && errno != ECONNRESET) {
      return FailErrno(errno, "receive from criu");
    }
    if (n <= 0) {
      return Fail(ErrorCode::kGone, "criu exited without replying");
    }
    criu::Answer answer;
    if (!answer.ParseFromArray(buffer.data(), static_cast<int>(n))) {
      return Fail(ErrorCode::kProtocol, "malformed reply from criu");
    }
    return answer;
  }
}

// Acknowledges a notification; CRIU waits for this before it continues.
Status AckNotification(int socket, bool success = true) {
  criu::Request note;
  note.set_kind(criu::NOTIFY);
  note.set_notify_success(success);
  return Send(socket, note);
}

Result<criu::Answer> Await(int socket) {
  for (;;) {
    SSI_ASSIGN(auto answer, Receive(socket));
    if (answer.kind() != criu::NOTIFY) {
      return answer;
    }
    SSI_TRY(AckNotification(socket));
  }
}

Result<criu::Answer> Ask(int socket, const criu::Request& request) {
  SSI_TRY(Send(socket, request));
  return Await(socket);
}

// After an error in `helped`, it still waits for CRIU to give up.
Result<criu::Answer> AwaitWithHelper(int socket, RestoreHelper& helper,
                                     Status& helped) {
  for (;;) {
    std::array ready = {pollfd{socket, POLLIN, 0},
                        pollfd{helper.ServerFd(), POLLIN, 0}};
    ::poll(ready.data(), ready.size(), -1);
    if (ready[1].revents != 0) {
      const Status served = helper.Serve();
      helped = helped ? served : helped;
    }
    if (ready[0].revents == 0) {
      continue;
    }
    SSI_ASSIGN(auto answer, Receive(socket));
    if (answer.kind() != criu::NOTIFY) {
      return answer;
    }
    if (helped && answer.notification().stage() == "post-restore") {
      helped = helper.OnMapped();
    }
    SSI_TRY(AckNotification(socket, helped.has_value()));
  }
}

criu::Request MakeRequest(criu::Kind kind, const std::string& images,
                          const char* log) {
  criu::Request request;
  request.set_kind(kind);
  criu::Options& options = *request.mutable_options();
  options.set_images_fd(-1);
  options.set_images(images);
  options.set_log_level(kWarnings);
  options.set_log_file(log);
  options.set_unprivileged(true);
  options.set_file_locks(true);
  options.set_cgroups(0);
  options.set_network_lock(kNoNetworkLock);
  options.set_outside_datagrams(true);
  // ssi saves TCP connections itself (tcp_save.h).
  options.set_tcp_close(true);
  options.set_skip_in_flight(true);
  return request;
}

// Prefers the log to the reply: the reply carries CRIU's first error, even if
// that error was harmless.
Status CheckCriuReply(const Result<criu::Answer>& answer,
                      const std::string& log) {
  if (answer && answer->success()) {
    return {};
  }
  auto text = ReadFile(log);
  std::string error = text ? FirstError(*text) : "";
  if (error.empty() && answer) {
    error = answer->error_text();
  }
  return error.empty() && !answer
             ? Status(std::unexpected(answer.error()))
             : Fail(ErrorCode::kUnsupported, "{}", ExplainCriuError(error));
}

}  // namespace

// Closing is not enough: the process that waits for CRIU has a copy of this fd.
CriuClient::~CriuClient() {
  ::shutdown(socket_.get(), SHUT_RDWR);
}

Status CriuClient::PrepareDump(HostPid root, std::string images,
                               const std::vector<std::string>& externals) {
  images_ = std::move(images);
  criu::Request request = MakeRequest(criu::DUMP, images_, kDumpLog);
  request.mutable_options()->set_pid(Raw(root));
  request.mutable_options()->set_leave_stopped(true);
  // CRIU sends a notification before it touches the first process, and waits
  // for the acknowledgement.
  request.mutable_options()->set_notify(true);
  for (const auto& external : externals) {
    request.mutable_options()->add_external(external);
  }
  return Send(socket_.get(), request);
}

Status CriuClient::AwaitReady() {
  if (ready_) {
    return {};
  }
  auto answer = Receive(socket_.get());
  ready_ = answer && answer->kind() == criu::NOTIFY;
  return ready_ ? Status() : CheckCriuReply(answer, images_ + "/" + kDumpLog);
}

Status CriuClient::Dump() {
  SSI_TRY(AwaitReady());
  SSI_TRY(AckNotification(socket_.get()));
  return CheckCriuReply(Await(socket_.get()), images_ + "/" + kDumpLog);
}

Result<HostPid> CriuClient::Restore(const std::string& images,
                                    const std::vector<InheritedStream>& streams,
                                    RestoreHelper* helper) {
  criu::Request request = MakeRequest(criu::RESTORE, images, kRestoreLog);
  for (const auto& stream : streams) {
    criu::InheritedFd& inherited = *request.mutable_options()->add_inherited();
    inherited.set_key(stream.key);
    inherited.set_fd(stream.fd);
  }
  request.mutable_options()->set_notify(helper != nullptr);
  SSI_TRY(Send(socket_.get(), request));
  Status helped;
  auto answer = helper != nullptr
                    ? AwaitWithHelper(socket_.get(), *helper, helped)
                    : Await(socket_.get());
  SSI_TRY(helped);
  SSI_TRY(CheckCriuReply(answer, images + "/" + kRestoreLog));
  return HostPid{answer->restored().pid()};
}

Result<unsigned> CriuClient::Version() {
  criu::Request request;
  request.set_kind(criu::VERSION);
  SSI_ASSIGN(auto answer, Ask(socket_.get(), request));
  const criu::Release& release = answer.release();
  if (!answer.success() || release.major_number() <= 0) {
    return Fail(ErrorCode::kUnsupported, "criu does not report its version");
  }
  return static_cast<unsigned>(release.major_number() * 10'000 +
                               release.minor_number() * 100 +
                               release.sublevel());
}

}  // namespace ssi::checkpoint
