// Body: passes fds to and from the process, and installs its shared files.
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "process/descriptors/fd_message.h"
#include "process/tracing/call_runner.h"
#include "remote/body/body.h"
#include "remote/sandbox/sandbox_protocol.h"

namespace ssi {

namespace {

// Runs sendmsg or recvmsg on the file socket. Returns the fd in the message.
Result<int> PassFile(CallRunner& runner, std::uint64_t call, int fd) {
  const std::uint64_t at = Raw(runner.space());
  FdMessage one = FdMessage::At(runner.space(), fd);
  SSI_TRY(runner.Put(0, std::as_bytes(std::span(&one, 1))));
  std::array<AgentCall, 1> calls = {AgentCall{call, {kFileSocket, at, 0}, 0}};
  SSI_TRY(runner.Run(calls));
  if (calls[0].result != 1) {
    return FailErrno(static_cast<int>(-calls[0].result), "pass a file");
  }
  SSI_TRY(runner.Get(0, std::as_writable_bytes(std::span(&one, 1))));
  return one.fd;
}

}  // namespace

Result<int> Body::TakeFile(CallRunner& runner, const UniqueFd& file) {
  SSI_TRY(SendFile(file_socket_, file));
  return PassFile(runner, SYS_recvmsg, -1);
}

// Avoids pidfd_getfd, which containers forbid.
Result<UniqueFd> Body::GiveFile(CallRunner& runner, int fd) {
  SSI_TRY(PassFile(runner, SYS_sendmsg, fd));
  SSI_ASSIGN(auto message, ReceiveWithFds(file_socket_.get(), 1));
  if (message.fds.size() != 1) {
    return Fail(ErrorCode::kGone, "the new process sent no descriptor");
  }
  return std::move(message.fds[0]);
}

// Files that are not open here are accessed through home.
Status Body::TakeSharedFiles(
    std::span<const std::shared_ptr<const UniqueFd>> opened) {
  AgentRunner runner(tracee_, site_->window(0));
  const auto& files = incoming_.image.shared_files;
  for (std::size_t i = 0; i < opened.size(); ++i) {
    if (opened[i]) {
      SSI_ASSIGN(int taken, TakeFile(runner, *opened[i]));
      taken_files_.emplace_back(taken, files[i].fds);
    }
  }
  return {};
}

// Moves the shared files to their home fds and closes all other fds.
Status Body::PlaceSharedFiles(CallRunner& runner) {
  if (taken_files_.empty()) {
    std::array<AgentCall, 1> close = {{{SYS_close_range, {0, ~0U, 0}, 0}}};
    return runner.Run(close);
  }
  int above = kFileSocket;
  for (const auto& [taken, fds] : taken_files_) {
    above = std::max({above, taken, *std::ranges::max_element(fds)});
  }
  const auto base = static_cast<std::uint64_t>(above) + 1;
  std::vector<AgentCall> calls;
  for (const auto& [taken, fds] : taken_files_) {
    calls.push_back(
        {SYS_fcntl, {static_cast<std::uint64_t>(taken), F_DUPFD, base}, 0});
  }
  calls.push_back({SYS_close_range, {0, base - 1, 0}, 0});
  SSI_TRY(runner.Run(calls));
  std::vector<AgentCall> dup_calls;
  for (std::size_t i = 0; i < taken_files_.size(); ++i) {
    for (std::int32_t fd : taken_files_[i].second) {
      dup_calls.push_back({SYS_dup2,
                           {static_cast<std::uint64_t>(calls[i].result),
                            static_cast<std::uint64_t>(fd)},
                           0});
    }
  }
  dup_calls.push_back({SYS_close_range, {base, ~0U, 0}, 0});
  SSI_TRY(runner.Run(dup_calls));
  for (const auto& call : dup_calls) {
    if (call.number == SYS_dup2 && call.result >= 0) {
      placed_files_.insert(static_cast<int>(call.result));
    }
  }
  taken_files_.clear();
  return {};
}

}  // namespace ssi
