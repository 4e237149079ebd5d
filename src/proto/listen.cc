#include "proto/listen.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>

#include <spdlog/spdlog.h>

#include "proto/address.h"
#include "proto/socket.h"

namespace ssi::proto {

namespace {

// Retry delay when out of fds or memory: long enough not to spin, short enough
// not to appear dead.
constexpr auto kRetryAccept = std::chrono::milliseconds(100);

Result<UniqueFd> ListenOn(const SocketAddress& address) {
  UniqueFd socket(::socket(address.storage.ss_family,
                           SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.valid()) {
    return FailErrno(errno, "socket");
  }
  // Lets a restarted daemon bind its port despite connections in TIME_WAIT.
  int on = 1;
  if (::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) !=
      0) {
    return FailErrno(errno, "SO_REUSEADDR");
  }
  if (::bind(socket.get(), address.get(), address.size) != 0 ||
      ::listen(socket.get(), SOMAXCONN) != 0) {
    return FailErrno(errno, "listen on {}", FormatAddress(address));
  }
  return socket;
}

// accept(2) also reports pending errors of the new connection. These do not
// affect the listener.
bool ConcernsOneConnection(int err) {
  switch (err) {
    case EINTR:
    case ECONNABORTED:
    case EPERM:  // rejected by a firewall
    case ENETDOWN:
    case EPROTO:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case ENETUNREACH:
      return true;
    default:
      return false;
  }
}

}  // namespace

// A call in progress holds a reference, so a callback may destroy the listener.
class Listener::State : public std::enable_shared_from_this<State> {
 public:
  State(Loop& loop, UniqueFd socket, Callback on_connection)
      : loop_(loop),
        socket_(std::move(socket)),
        on_connection_(std::move(on_connection)),
        retry_(loop) {}

  void Watch() {
    KeepSpare();
    watch_.emplace(loop_, socket_.get(), [weak = weak_from_this()] {
      if (auto state = weak.lock()) {
        state->AcceptAll();
      }
    });
  }

  void Stop() {
    retry_.Stop();
    watch_.reset();
  }

 private:
  void AcceptAll() {
    while (watch_) {  // the callback may stop the listener
      UniqueFd accepted = AcceptOne();
      if (accepted.valid()) {
        warned_ = false;
        if (PrepareSocket(accepted.get())) {
          on_connection_(std::move(accepted));
        }
      } else if (errno == EAGAIN) {
        return;
      } else if (!ConcernsOneConnection(errno)) {
        Pause(errno);
      }
    }
  }

  // On EMFILE, closes the spare fd to make room. An accepted socket is usually
  // passed to another process, after which the spare can be reopened.
  UniqueFd AcceptOne() {
    KeepSpare();
    UniqueFd accepted = Accept();
    if (!accepted.valid() && errno == EMFILE && spare_.valid()) {
      spare_.Reset();
      accepted = Accept();
    }
    return accepted;
  }

  UniqueFd Accept() {
    return UniqueFd(::accept4(socket_.get(), nullptr, nullptr,
                              SOCK_CLOEXEC | SOCK_NONBLOCK));
  }

  void KeepSpare() {
    if (!spare_.valid()) {
      spare_ = UniqueFd(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    }
  }

  void Pause(int err) {
    if (!std::exchange(warned_, true)) {
      spdlog::warn("cannot accept connections: {}", ErrnoName(err));
    }
    watch_.reset();
    retry_.Start(kRetryAccept, [this] { Watch(); });
  }

  Loop& loop_;
  UniqueFd socket_;
  UniqueFd spare_;
  Callback on_connection_;
  Timer retry_;
  bool warned_ = false;  // since the last successful accept
  std::optional<ReadWatch> watch_;
};

Result<std::unique_ptr<Listener>> Listener::Make(Loop& loop,
                                                 const std::string& address,
                                                 Callback on_connection) {
  SSI_ASSIGN(auto addresses, ResolveAddress(address, AddressUse::kListen));
  // Use the first address that can be bound. A host name or wildcard has
  // several.
  Result<UniqueFd> socket = Fail(ErrorCode::kInvalid, "no address");
  for (const SocketAddress& candidate : addresses) {
    socket = ListenOn(candidate);
    if (socket) {
      break;
    }
  }
  if (!socket) {
    return std::unexpected(socket.error());
  }
  SSI_ASSIGN(std::string bound, LocalAddress(socket->get()));
  auto state = std::make_shared<State>(loop, std::move(*socket),
                                       std::move(on_connection));
  state->Watch();
  return std::unique_ptr<Listener>(
      new Listener(std::move(state), std::move(bound)));
}

std::unique_ptr<Listener> Listener::Of(Loop& loop, UniqueFd socket,
                                       Callback on_connection) {
  auto state = std::make_shared<State>(loop, std::move(socket),
                                       std::move(on_connection));
  state->Watch();
  return std::unique_ptr<Listener>(new Listener(std::move(state), ""));
}

Listener::Listener(std::shared_ptr<State> state, std::string address)
    : state_(std::move(state)), address_(std::move(address)) {}

Listener::~Listener() {
  state_->Stop();
}

}  // namespace ssi::proto
