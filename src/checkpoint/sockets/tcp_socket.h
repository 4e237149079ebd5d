#ifndef SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_

#include <sys/socket.h>

#include <cstddef>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/sockets/connections.h"

namespace ssi::checkpoint {

struct SocketOption {
  int level = 0;
  int name = 0;
};
inline constexpr SocketOption kReuseAddress{SOL_SOCKET, SO_REUSEADDR};
inline constexpr SocketOption kReusePort{SOL_SOCKET, SO_REUSEPORT};

// A TCP socket of a process that stands still, or one of ours.
//
// Owner:      who saves or makes connections, while the job is stopped.
// Invariants: the process notices nothing but what is done here: it is the same
//             open file description.
// Errors:     with the addresses, in words for people.
class TcpSocket {
 public:
  static Result<TcpSocket> Take(HostPid process, int fd);
  static Result<TcpSocket> Make(bool is_short);  // IPv4

  [[nodiscard]] int fd() const { return fd_.get(); }
  // False for any other kind of socket: then nothing below holds.
  [[nodiscard]] bool IsTcp() const;
  [[nodiscard]] bool IsShort() const;    // IPv4
  [[nodiscard]] unsigned State() const;  // TCP_ESTABLISHED and so on
  // Of a listener: connections that nobody has accepted yet. Accept() only
  // where there is one.
  [[nodiscard]] unsigned Waiting() const;
  [[nodiscard]] Result<TcpSocket> Accept() const;
  [[nodiscard]] std::size_t Unread() const;   // bytes that have come
  [[nodiscard]] std::size_t Unacked() const;  // bytes that are to arrive yet
  [[nodiscard]] short Events() const;         // of poll(2), just now
  [[nodiscard]] TcpAddress Own() const;
  [[nodiscard]] TcpAddress Peer() const;
  // Also of a connection that both sides have shut down.
  [[nodiscard]] TcpAddress LastPeer() const;

  // 0 where there is no such option.
  [[nodiscard]] int Get(SocketOption option) const;
  void Set(SocketOption option, int value) const;
  [[nodiscard]] std::string Congestion() const;
  void SetCongestion(const std::string& name) const;

  // What has come, which stays there.
  [[nodiscard]] Result<std::string> Peek() const;
  // Lets `size` bytes come that nobody reads.
  void MakeRoom(std::size_t size) const;

  // Of a listener that shares its port (SO_REUSEPORT): new connections come to
  // the one that has begun to listen there after so many others. Nothing: to
  // any.
  void Prefer(std::optional<unsigned> after) const;

  // As if it were new, but bound.
  void Forget() const;
  [[nodiscard]] Status Bind(const TcpAddress& address) const;
  // connect(2): 0 or its errno.
  [[nodiscard]] int Connect(const TcpAddress& address) const;

 private:
  explicit TcpSocket(UniqueFd fd) : fd_(std::move(fd)) {}
  UniqueFd fd_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_
