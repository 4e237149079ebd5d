#include "checkpoint/sockets/tcp_bytes.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

namespace ssi::checkpoint {

namespace {

using namespace std::chrono_literals;

// Local data arrives immediately unless the receive buffer is full.
constexpr auto kArrival = 1ms;
constexpr int kTriesToFit = 100;
constexpr auto kResendTimeout = 10s;
constexpr std::size_t kMoreRoom = std::size_t{256} << 10;

Status TooMuch() {
  return Fail(ErrorCode::kRetry,
              "too much data is in flight from a program that has closed its "
              "connection");
}

// Flushes corked or Nagle-delayed data and delayed ACKs. Returns the number of
// bytes still unacknowledged, which do not fit into the receive buffer.
std::size_t FlushConnection(const TcpSocket& to, const TcpSocket& from) {
  constexpr SocketOption kNoDelay{IPPROTO_TCP, TCP_NODELAY};
  constexpr SocketOption kCork{IPPROTO_TCP, TCP_CORK};
  const int no_delay = from.Get(kNoDelay);
  const int cork = from.Get(kCork);
  from.Set(kNoDelay, 1);
  if (cork != 0) {
    from.Set(kCork, 0);
  }
  to.Set({IPPROTO_TCP, TCP_QUICKACK}, 1);
  from.Set(kNoDelay, no_delay);
  if (cork != 0) {
    from.Set(kCork, cork);
  }
  return from.Unacked();
}

// `from` cannot resend, so the receive buffer must grow to hold everything.
Result<std::string> MakeFit(const TcpSocket& to, const TcpSocket& from) {
  for (int i = 0; i < kTriesToFit; ++i) {
    to.GrowReceiveBuffer((to.Unread() + from.Unacked()) *
                         static_cast<std::size_t>(i + 2));
    if (FlushConnection(to, from) == 0) {
      return to.Peek();
    }
    std::this_thread::sleep_for(kArrival);
  }
  return std::unexpected(TooMuch().error());
}

// Drains the connection for as long as the kernel keeps sending. Resending any
// data before that would reorder it.
std::string ReceiveAll(const TcpSocket& to, const TcpSocket& from) {
  std::string data;
  while (from.State() != TCP_CLOSE &&
         (FlushConnection(to, from) > 0 || to.Unread() > 0)) {
    const std::size_t before = data.size();
    data.resize(before + to.Unread());
    const ssize_t n = ::recv(to.fd(), data.data() + before,
                             data.size() - before, MSG_DONTWAIT);
    data.resize(before + static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
    if (n <= 0) {
      std::this_thread::sleep_for(kArrival);
    }
  }
  return data;
}

}  // namespace

Result<std::string> PeekInFlightData(const TcpSocket& to, const TcpSocket& from,
                                     bool ended) {
  if (FlushConnection(to, from) == 0) {
    return to.Peek();
  }
  if (ended) {
    return MakeFit(to, from);
  }
  // The send queue cannot be read. So receive everything and send it again: the
  // same bytes in the same order on the same connection.
  std::string data = ReceiveAll(to, from);
  if (const Status given = ResendData(to, from, data); !given) {
    from.Disconnect();  // a reset is better than silent data loss
    return std::unexpected(given.error());
  }
  return data;
}

Status ResendData(const TcpSocket& to, const TcpSocket& from,
                  std::string_view data) {
  const std::size_t total = data.size();
  const auto end = std::chrono::steady_clock::now() + kResendTimeout;
  for (std::size_t tries = 1; !data.empty(); ++tries) {
    const ssize_t n = ::send(from.fd(), data.data(), data.size(),
                             MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n > 0) {
      data.remove_prefix(static_cast<std::size_t>(n));
      continue;
    }
    if (n < 0 && errno != EAGAIN) {
      return FailErrno(errno, "send to {}", InWords(to.BoundAddress()));
    }
    if (std::chrono::steady_clock::now() > end) {
      return Fail(
          ErrorCode::kSystem,
          "{} of {} bytes in flight to {} do not fit in the socket buffer",
          data.size(), total, InWords(to.BoundAddress()));
    }
    to.GrowReceiveBuffer(total + kMoreRoom * tries);
    std::this_thread::sleep_for(kArrival);
  }
  return {};
}

Result<std::string> ReceiveUntilEof(const TcpSocket& to) {
  const auto end = std::chrono::steady_clock::now() + kResendTimeout;
  std::string data;
  std::string chunk(kMoreRoom, '\0');
  while (std::chrono::steady_clock::now() < end) {
    const ssize_t n = ::recv(to.fd(), chunk.data(), chunk.size(), MSG_DONTWAIT);
    if (n > 0) {
      data.append(chunk, 0, static_cast<std::size_t>(n));
    } else if (n == 0 || errno != EAGAIN) {
      return data;
    } else {
      std::this_thread::sleep_for(kArrival);
    }
  }
  return Fail(ErrorCode::kRetry, "a client of {} is still sending",
              InWords(to.BoundAddress()));
}

Status AwaitPeerClose(const TcpSocket& to) {
  for (int i = 0; i < kTriesToFit; ++i) {
    const unsigned state = to.State();
    if (state == TCP_CLOSE || state == TCP_CLOSE_WAIT ||
        state == TCP_LAST_ACK || state == TCP_CLOSING) {
      return {};
    }
    to.GrowReceiveBuffer(to.Unread() * 2 +
                         kMoreRoom * static_cast<std::size_t>(i));
    std::this_thread::sleep_for(kArrival);
  }
  return TooMuch();
}

}  // namespace ssi::checkpoint
