#include "checkpoint/sockets/tcp_bytes.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "checkpoint/sockets/tcp_delivery.h"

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

bool HasSentFin(const TcpSocket& socket) {
  const unsigned state = socket.State();
  return state == TCP_FIN_WAIT1 || state == TCP_FIN_WAIT2 ||
         state == TCP_CLOSING || state == TCP_LAST_ACK || state == TCP_CLOSE;
}

void SendOrHold(const TcpSocket& to, TcpBacklog backlog) {
  constexpr std::size_t kMaxStalls = 10;
  for (std::size_t stalls = 0; stalls < kMaxStalls;) {
    const std::size_t before = backlog.sent;
    if (backlog.Flush()) {
      return;
    }
    stalls += backlog.sent == before ? 1 : 0;
    to.GrowReceiveBuffer(backlog.data.size() + kMoreRoom * (stalls + 1));
    FlushConnection(to, backlog.socket);
    std::this_thread::sleep_for(kArrival);
  }
  const std::uint64_t inode = backlog.socket.Inode();
  HeldTcpBacklogs().emplace(inode, std::move(backlog));
}

}  // namespace

bool SendsNoMore(const TcpSocket& socket) {
  const auto held = HeldTcpBacklogs().find(socket.Inode());
  return HasSentFin(socket) || (held != HeldTcpBacklogs().end() &&
                                held->second.ending != TcpEnding::kNone);
}

Result<std::string> PeekInFlightData(const TcpSocket& to,
                                     const TcpSocket& from) {
  if (FlushConnection(to, from) == 0 &&
      !HeldTcpBacklogs().contains(from.Inode())) {
    return to.Peek();
  }
  if (HasSentFin(from)) {
    return MakeFit(to, from);
  }
  // The send queue cannot be read. So receive everything and send it again: the
  // same bytes in the same order on the same connection. Nothing may fail in
  // between.
  SSI_ASSIGN(UniqueFd sender, Duplicate(from.fd()));
  const auto ending =
      SendsNoMore(from) ? TcpEnding::kShutdown : TcpEnding::kNone;
  std::string data = TakeInFlightData(to, from);
  SendOrHold(to, {TcpSocket(std::move(sender)), data, ending});
  return data;
}

// Drains the connection for as long as the kernel keeps sending. Resending any
// data before that would reorder it.
std::string TakeInFlightData(const TcpSocket& to, const TcpSocket& from) {
  std::string data;
  while (from.State() != TCP_CLOSE &&
         (FlushConnection(to, from) > 0 || to.Unread() > 0)) {
    const std::string more = to.Receive();
    data += more;
    if (more.empty()) {
      std::this_thread::sleep_for(kArrival);
    }
  }
  if (const auto held = HeldTcpBacklogs().extract(from.Inode())) {
    data += held.mapped().Unsent();
  }
  return data;
}

Status ResendData(const TcpSocket& to, const TcpSocket& from,
                  std::string_view data, TcpEnding ending) {
  SSI_ASSIGN(UniqueFd sender, Duplicate(from.fd()));
  SendOrHold(to, {TcpSocket(std::move(sender)), std::string(data), ending});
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
