#include "checkpoint/sockets/lost_connections.h"

#include <poll.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "base/wording.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

std::string LinkTo(const TcpSocket& socket) {
  return fmt::format("socket:[{}]", socket.Inode());
}

bool HoldsSocket(HostPid process, const TcpSocket& socket) {
  return std::ranges::contains(FdLinksOf(process).value_or(FdLinks()),
                               LinkTo(socket), &FdLink::target);
}

}  // namespace

LostConnections& LostConnections::OfJob() {
  static LostConnections connections;
  return connections;
}

Status LostConnections::Load(const Manifest& manifest) {
  lost_.clear();
  failure_ = manifest.failed_client();
  for (const TcpConnection& connection : manifest.connections()) {
    if (!connection.server().empty()) {
      const HostPid process{connection.one().pid()};
      const int fd = connection.one().fd();
      SSI_ASSIGN(TcpSocket socket, TcpSocket::Take(process, fd));
      lost_.emplace_back(process, fd, connection.server(), std::move(socket));
    }
  }
  return {};
}

void LostConnections::Save(Manifest& manifest) const {
  manifest.set_failed_client(failure_);
  for (TcpConnection& connection : *manifest.mutable_connections()) {
    for (const Lost& lost : lost_) {
      if (HostPid{connection.one().pid()} == lost.process &&
          connection.one().fd() == lost.fd &&
          FdTarget(lost.process, lost.fd) == LinkTo(lost.socket)) {
        connection.set_server(lost.server);
      }
    }
  }
}

std::vector<int> LostConnections::Fds() const {
  std::vector<int> fds;
  for (const Lost& lost : lost_) {
    fds.push_back(lost.socket.fd());
  }
  return fds;
}

// The server's name may have several addresses.
void LostConnections::OnConnect(HostPid process, std::uint16_t port) {
  std::erase_if(lost_, [&](const Lost& lost) {
    return lost.process == process &&
           lost.server.ends_with(fmt::format(":{}", port));
  });
}

void LostConnections::OnExiting(HostPid process, int wait_status) {
  const bool has_failed =
      wait_status != 0 && wait_status != SIGTERM && wait_status != SIGKILL;
  for (const Lost& lost : lost_) {
    if (!failure_.empty() || (lost.socket.Events() & POLLERR) != 0) {
      continue;
    }
    // A shell's `read` takes the reset for the end of the answer.
    if (lost.process == process
            ? has_failed || ProcLink(process, "exe").ends_with("/bash")
            : has_failed && HoldsSocket(process, lost.socket)) {
      failure_ = fmt::format(
          "process {} ({}) has failed on its connection to {}", Raw(process),
          ReadThreadName(process).value_or("?"), lost.server);
    }
  }
  std::erase_if(
      lost_, [process](const Lost& lost) { return lost.process == process; });
}

Status LostConnections::CheckNoClientFailed() const {
  return failure_.empty()
             ? Status()
             : Fail(ErrorCode::kInvalid,
                    "{}, which was closed when the {} was saved. Make it "
                    "connect again, or connect only while it needs the server",
                    failure_, JobWord());
}

}  // namespace ssi::checkpoint
