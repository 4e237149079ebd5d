// Wraps a TCP socket that is either new or duplicated from a stopped process
// with pidfd_getfd(2). Used by the other tcp_* files in this directory.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/sockets/connections.h"

namespace ssi::checkpoint {

// The family must be AF_INET or AF_INET6.
TcpAddress AddressIn(const sockaddr& address);

struct SocketOption {
  int level = 0;
  int name = 0;
};
inline constexpr SocketOption kReuseAddress{SOL_SOCKET, SO_REUSEADDR};
inline constexpr SocketOption kReusePort{SOL_SOCKET, SO_REUSEPORT};

// Owner:      the code that saves or restores connections, while the job is
//             stopped.
// Invariants: shares the open file description with the process, which notices
//             only the operations performed here.
// Errors:     user-readable, with the addresses.
class TcpSocket {
 public:
  explicit TcpSocket(UniqueFd fd) : fd_(std::move(fd)) {}
  static Result<TcpSocket> Take(HostPid process, int fd);
  // Likewise, from a thread whose call has been trapped.
  static Result<TcpSocket> OfCaller(HostPid thread, int fd);
  static Result<TcpSocket> Make(bool is_ipv4);  // IPv4

  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] std::uint64_t Inode() const;
  // The methods below are valid only if this returns true.
  [[nodiscard]] bool IsTcp() const;
  [[nodiscard]] bool IsIpv4() const;     // IPv4
  [[nodiscard]] unsigned State() const;  // TCP_ESTABLISHED and so on
  // Returns the length of a listener's accept queue. Call Accept() only if it
  // is non-zero.
  [[nodiscard]] unsigned AcceptQueueLength() const;
  [[nodiscard]] Result<TcpSocket> Accept() const;
  [[nodiscard]] std::size_t Unread() const;   // bytes in the receive queue
  [[nodiscard]] std::size_t Unacked() const;  // bytes in the send queue
  [[nodiscard]] short Events() const;         // current poll(2) events
  // Since its last data in that direction, or else since it has connected.
  [[nodiscard]] Nanos SinceSent() const;
  [[nodiscard]] Nanos SinceReceived() const;
  [[nodiscard]] TcpAddress BoundAddress() const;
  [[nodiscard]] TcpAddress Peer() const;
  // Like Peer(), but also works after both sides have shut down.
  [[nodiscard]] TcpAddress LastPeer() const;

  // Returns 0 if the option does not exist.
  [[nodiscard]] int Get(SocketOption option) const;
  void Set(SocketOption option, int value) const;
  [[nodiscard]] std::string Congestion() const;
  void SetCongestion(const std::string& name) const;

  // Returns the receive queue without consuming it.
  [[nodiscard]] Result<std::string> Peek() const;
  // Consumes the receive queue.
  [[nodiscard]] std::string Receive() const;
  // Sends as much as fits without blocking, and returns its size.
  [[nodiscard]] std::size_t Send(std::string_view data) const;
  // Grows the receive buffer to hold `size` bytes.
  void GrowReceiveBuffer(std::size_t size) const;

  // Steers new connections to the listener with index `after` in this socket's
  // SO_REUSEPORT group, counted in listen(2) order. nullopt removes the
  // steering.
  void Prefer(std::optional<unsigned> after) const;

  // Disconnects the socket (AF_UNSPEC); it stays bound.
  void Disconnect() const;
  [[nodiscard]] Status Bind(const TcpAddress& address) const;
  // connect(2): 0 or its errno.
  [[nodiscard]] int Connect(const TcpAddress& address) const;

 private:
  UniqueFd fd_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_SOCKET_H_
