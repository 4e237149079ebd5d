#include "checkpoint/sockets/unix_sockets.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <set>

#include "base/files.h"
#include "base/path_names.h"
#include "base/unix_socket.h"
#include "checkpoint/objects/replace_description.h"
#include "checkpoint/sockets/datagram_queue.h"
#include "checkpoint/sockets/queued_fds.h"
#include "checkpoint/sockets/unix_table.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kSunPathOffset = offsetof(sockaddr_un, sun_path);

// Returns the socket's current path, if it was renamed within its directory.
std::optional<std::string> FindRenamedSocket(const UnixSocketInfo& info) {
  auto is_its = [&info](const std::string& path) {
    const auto file = StatFile(path);
    return file && S_ISSOCK(file->mode) &&
           static_cast<std::uint32_t>(file->inode) == info.file_inode;
  };
  if (info.peer || !info.name.starts_with('/') || is_its(info.name)) {
    return std::nullopt;
  }
  std::error_code error;
  for (std::filesystem::directory_iterator at(DirectoryOf(info.name), error),
       end;
       at != end; at.increment(error)) {
    if (at->is_socket(error) && is_its(at->path())) {
      return at->path();
    }
  }
  return std::nullopt;
}

// The limit for a datagram socket that is not connected to its sender.
std::size_t MaxQueuedDatagrams() {
  const std::string text =
      ReadFile("/proc/sys/net/unix/max_dgram_qlen").value_or("");
  return ParseNumber<std::size_t>(text.substr(0, text.find('\n')))
             .value_or(10) +
         1;
}

class UnixSocketSaver {
 public:
  UnixSocketSaver(const UnixTable& table, const JobFds& sockets,
                  KernelObjects& objects)
      : table_(table), sockets_(sockets), objects_(objects) {
    for (const JobFd& fd : sockets) {
      job_.insert(fd.file.inode);
    }
  }

  Status Add(const JobFd& fd) {
    if (!table_.contains(fd.file.inode)) {
      return RefuseProcess(fd.pid,
                           "has a Unix socket that the kernel does not list");
    }
    if (const auto path = FindRenamedSocket(table_.at(fd.file.inode))) {
      return RefuseProcess(
          fd.pid,
          fmt::format(
              "has renamed its Unix socket to {}, which cannot be restored",
              *path));
    }
    SSI_ASSIGN(const UniqueFd socket, DuplicateJobFd(fd.Location()));
    SSI_TRY(CheckClients(fd));
    SSI_TRY(SaveInput(fd, socket));
    return SavePeer(fd, socket);
  }

 private:
  // CRIU reconnects waiting clients in any order, and cannot see their data.
  [[nodiscard]] Status CheckClients(const JobFd& fd) const {
    const auto& clients = table_.at(fd.file.inode).clients;
    for (const std::uint64_t client : clients) {
      if (client == 0 ||
          (job_.contains(client) && table_.contains(client) &&
           (clients.size() > 1 || table_.at(client).has_unread_output))) {
        return RefuseProcess(fd.pid,
                             "has yet to accept connections to its Unix "
                             "socket, and cannot be saved until then");
      }
    }
    return {};
  }

  Status SaveInput(const JobFd& fd, const UniqueFd& socket) {
    const UnixSocketInfo& info = table_.at(fd.file.inode);
    auto refuse = [&fd](const char* what) {
      return RefuseProcess(
          fd.pid,
          fmt::format("cannot be saved until it has read {} from a Unix socket",
                      what));
    };
    if (HasPollEvent(socket, POLLERR)) {  // peeking would clear the error
      return info.has_unread_input ? refuse("the data of a reset connection")
                                   : Status();
    }
    if (HasPollEvent(socket, POLLPRI)) {
      return refuse("urgent data");
    }
    if (info.has_unread_input && info.clients.empty() &&
        GetSocketOption(socket, SO_PASSCRED) > 0) {
      return refuse("data with credentials");
    }
    if (info.type == SOCK_STREAM) {
      // CRIU attaches the fds to that data, so a plain read would discard them.
      SSI_ASSIGN(const QueuedFds queued, PeekQueuedFds(socket));
      return queued.follow_plain_data
                 ? refuse("data that precedes a file descriptor")
                 : Status();
    }
    if (info.type == SOCK_SEQPACKET && !info.peer) {
      return {};
    }
    SSI_ASSIGN(const auto datagrams, PeekDatagrams(socket));
    if (info.type == SOCK_DGRAM && !job_.contains(info.peer.value_or(0)) &&
        datagrams.size() > MaxQueuedDatagrams()) {
      return refuse("a long queue of datagrams");
    }
    bool keeps_senders = true;
    for (const Datagram& datagram : datagrams) {
      if (datagram.data().empty()) {  // CRIU takes it for the end of the queue
        return refuse("an empty datagram");
      }
      keeps_senders &= KeepsSender(fd, datagram.sender());
    }
    return info.type != SOCK_DGRAM || keeps_senders ||
                   SaveSenders(fd, datagrams)
               ? Status()
               : refuse("datagrams with their senders' addresses");
  }

  // For sockets of the job with abstract names, by which UCX wakes up MPI
  // ranks.
  bool SaveSenders(const JobFd& receiver,
                   const std::vector<Datagram>& datagrams) {
    UnixQueue& queue = *objects_.add_unix_queues();
    *queue.mutable_location() = receiver.Location();
    for (const Datagram& datagram : datagrams) {
      const std::string name = datagram.sender().substr(
          std::min(datagram.sender().size(), kSunPathOffset));
      const auto sender = std::ranges::find_if(sockets_, [&](const JobFd& fd) {
        const auto info = table_.find(fd.file.inode);
        return info != table_.end() && info->second.type == SOCK_DGRAM &&
               info->second.name == name;
      });
      if (!name.starts_with('\0') || sender == sockets_.end()) {
        return false;
      }
      *queue.add_senders() = sender->Location();
    }
    return table_.at(receiver.file.inode).name.starts_with('\0');
  }

  // CRIU resends a whole queue from any one socket that is connected to the
  // receiver, or else from an unnamed one.
  [[nodiscard]] bool KeepsSender(const JobFd& receiver,
                                 std::string_view address) const {
    const auto name =
        UnixNameOf(address.substr(std::min(address.size(), kSunPathOffset)));
    std::set<std::string_view> candidates;
    for (const std::uint64_t inode : job_) {
      if (const auto found = table_.find(inode);
          found != table_.end() && found->second.peer == receiver.file.inode) {
        candidates.insert(found->second.name);
      }
    }
    return candidates.empty() ? name.empty() : candidates == std::set{name};
  }

  Status SavePeer(const JobFd& fd, const UniqueFd& socket) {
    const UnixSocketInfo& info = table_.at(fd.file.inode);
    switch (ClassifyUnixPeer(table_, job_, fd.file.inode)) {
      case UnixPeer::kNone:
      case UnixPeer::kOfJob:
      case UnixPeer::kNotAccepted:
        break;
      case UnixPeer::kClosed:
        if (info.type == SOCK_DGRAM) {
          Record(fd, DetachedSocket::DATAGRAM);
        } else if (HasPollEvent(socket, POLLERR)) {
          Record(fd, DetachedSocket::RESET);
        }
        break;
      case UnixPeer::kNamedReceiver:
        Record(fd, DetachedSocket::DATAGRAM)
            .set_peer(table_.at(*info.peer).name);
        break;
      case UnixPeer::kNameService:
        if (info.has_unread_output) {
          return RefuseProcess(
              fd.pid, "cannot be saved until the name service has answered it");
        }
        Record(fd, DetachedSocket::NAME_SERVICE);
        break;
      case UnixPeer::kOutside:
        return RefuseProcess(fd.pid,
                             DescribeOutsidePeer(table_, fd.file.inode));
    }
    return {};
  }

  DetachedSocket& Record(const JobFd& fd, DetachedSocket::Kind kind) {
    DetachedSocket& saved = *objects_.add_detached_sockets();
    *saved.mutable_location() = fd.Location();
    saved.set_inode(fd.file.inode);
    saved.set_kind(kind);
    return saved;
  }

  const UnixTable& table_;
  const JobFds& sockets_;
  KernelObjects& objects_;
  std::set<std::uint64_t> job_;
};

// If nothing receives at `name`, connects to a socket that is then closed, so
// that the next send fails with ECONNREFUSED.
Status ReconnectDatagramSocket(const UniqueFd& socket,
                               const std::string& name) {
  sockaddr_un address{AF_UNIX, {}};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  auto size = static_cast<socklen_t>(
      kSunPathOffset + name.copy(address.sun_path, sizeof address.sun_path));
  if (!name.empty() && ::connect(socket.get(), generic, size) == 0) {
    return {};
  }
  const UniqueFd peer(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  size = sizeof address;
  if (!peer.valid() ||
      ::bind(peer.get(), generic, kSunPathOffset) != 0 ||  // autobind
      ::getsockname(peer.get(), generic, &size) != 0 ||
      ::connect(socket.get(), generic, size) != 0) {
    return FailErrno(errno, "reconnect a Unix socket");
  }
  return {};
}

// Takes each datagram from the head of the queue, and has its sender append it.
Status ResendFromSenders(const UnixQueue& queue) {
  SSI_ASSIGN(const UniqueFd receiver, DuplicateJobFd(queue.location()));
  sockaddr_un address{};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  ::getsockname(receiver.get(), generic, &size);
  for (const FdLocation& location : queue.senders()) {
    SSI_ASSIGN(const UniqueFd sender, DuplicateJobFd(location));
    int length = 0;
    ::ioctl(receiver.get(), FIONREAD, &length);
    std::string data(static_cast<std::size_t>(length), '\0');
    if (::recv(receiver.get(), data.data(), data.size(), MSG_DONTWAIT) < 0 ||
        ::sendto(sender.get(), data.data(), data.size(), MSG_DONTWAIT, generic,
                 size) < 0) {
      return FailErrno(errno, "restore the datagrams of a Unix socket");
    }
  }
  return {};
}

// Closing a socket with unread data resets its peer.
Result<UniqueFd> MakeResetSocket(int type) {
  SSI_ASSIGN(auto pair, MakeSocketPair(type));
  SSI_TRY(WriteAll(pair.first.get(), "", 1));
  return std::move(pair.first);
}

}  // namespace

Status SaveUnixSockets(const JobFds& sockets, KernelObjects& objects) {
  if (sockets.empty()) {
    return {};
  }
  SSI_ASSIGN(UnixTable table, ReadUnixTable());
  // The listing can skip a socket while other programs close theirs.
  if (!std::ranges::all_of(sockets, [&table](const JobFd& fd) {
        return table.contains(fd.file.inode);
      })) {
    SSI_ASSIGN(UnixTable again, ReadUnixTable());
    table.merge(again);
  }
  UnixSocketSaver saver(table, sockets, objects);
  for (const JobFd& fd : sockets) {
    SSI_TRY(saver.Add(fd));
  }
  return {};
}

Status RestoreUnixSockets(const JobFds& fds, const KernelObjects& objects) {
  for (const UnixQueue& queue : objects.unix_queues()) {
    SSI_TRY(ResendFromSenders(queue));
  }
  for (const DetachedSocket& saved : objects.detached_sockets()) {
    SSI_ASSIGN(const UniqueFd socket, DuplicateJobFd(saved.location()));
    if (saved.kind() == DetachedSocket::DATAGRAM) {
      SSI_TRY(ReconnectDatagramSocket(socket, saved.peer()));
    } else if (saved.kind() == DetachedSocket::RESET) {
      SSI_ASSIGN(const UniqueFd reset,
                 MakeResetSocket(GetSocketOption(socket, SO_TYPE)));
      SSI_TRY(ReplaceDescription(fds, saved.location(), reset));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
