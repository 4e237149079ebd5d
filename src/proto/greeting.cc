#include "proto/greeting.h"

#include <array>
#include <cerrno>
#include <optional>
#include <utility>
#include <vector>

#include "proto/socket.h"

namespace ssi::proto {

namespace {

Status SendGreeting(int socket, std::span<const std::byte> head,
                    std::size_t size) {
  std::vector<std::byte> bytes(head.begin(), head.end());
  bytes.resize(size);
  ssize_t n = SendNow(socket, bytes.data(), bytes.size());
  if (n < 0) {
    return std::unexpected(ConnectionError(errno, "the connection broke"));
  }
  if (static_cast<std::size_t>(n) != bytes.size()) {
    return Fail(ErrorCode::kGone, "cannot send the greeting on the connection");
  }
  return {};
}

}  // namespace

// Pending loop handlers hold weak references to this.
class Greeting::State : public std::enable_shared_from_this<State> {
 public:
  // `mine` is set only on the connecting side.
  State(Loop& loop, UniqueFd socket, std::optional<Preamble> mine,
        Callback done, SessionTest is_handed_over = {})
      : loop_(loop),
        socket_(std::move(socket)),
        mine_(mine),
        done_(std::move(done)),
        is_handed_over_(std::move(is_handed_over)),
        timer_(loop) {}

  void Start(Nanos limit) {
    Status begun = Begin();
    if (!begun) {
      loop_.Post([weak = weak_from_this(), error = begun.error()] {
        if (auto state = weak.lock()) {
          state->Finish(std::unexpected(error));
        }
      });
      return;
    }
    timer_.Start(limit, [weak = weak_from_this(), limit] {
      if (auto state = weak.lock()) {
        state->Finish(std::unexpected(
            Error{ErrorCode::kGone,
                  fmt::format("the peer sent no greeting within {:.3g} s",
                              InSeconds(limit)),
                  ETIMEDOUT}));
      }
    });
  }

  void Drop() {
    done_ = nullptr;
    Stop();
  }

 private:
  [[nodiscard]] std::size_t HeadSize() const {
    return mine_ ? kAnswerSize : kPreambleSize;
  }

  Status Begin() {
    SSI_TRY(PrepareSocket(socket_.get()));
    watch_.emplace(loop_, socket_.get(), [weak = weak_from_this()] {
      if (auto state = weak.lock()) {
        state->OnReadable();
      }
    });
    return mine_ ? SendGreeting(socket_.get(), EncodePreamble(*mine_),
                                kGreetingSize)
                 : Status();
  }

  void OnReadable() {
    while (socket_.valid()) {
      // Never read past the greeting: the rest belongs to TLS.
      const std::size_t wanted = agreed_ ? kGreetingSize : HeadSize();
      ssize_t n =
          ReceiveNow(socket_.get(), buffer_.data() + filled_, wanted - filled_);
      if (n < 0 && errno == EAGAIN) {
        return;
      }
      if (n <= 0) {
        Finish(std::unexpected(
            n == 0 ? Error{ErrorCode::kGone,
                           "the peer closed the connection at once", 0}
                   : ConnectionError(errno, "the connection broke")));
        return;
      }
      filled_ += static_cast<std::size_t>(n);
      if (filled_ == wanted) {
        OnWhole();
      } else if (!MatchesMagicPrefix(std::span(buffer_).first(filled_))) {
        Finish(Fail(ErrorCode::kProtocol, "the peer does not speak ssi"));
      }
    }
  }

  // Called when the header is complete, and for a compatible peer again after
  // the zero padding.
  void OnWhole() {
    if (agreed_) {
      agreed_->socket = std::move(socket_);
      Finish(*std::exchange(agreed_, std::nullopt));
      return;
    }
    const auto head = std::span(std::as_const(buffer_)).first(HeadSize());
    auto agreed = mine_ ? CheckHeadOfAnswer(head) : CheckHeadOfPreamble(head);
    if (agreed) {
      agreed_ = *std::move(agreed);
    } else {
      Finish(std::unexpected(agreed.error()));
    }
  }

  Result<Greeted> CheckHeadOfAnswer(std::span<const std::byte> bytes) {
    SSI_ASSIGN(Answer answer, DecodeAnswer(bytes));
    SSI_TRY(CheckAnswer(*mine_, answer));
    return Greeted{{}, *mine_};
  }

  Result<Greeted> CheckHeadOfPreamble(std::span<const std::byte> bytes) {
    SSI_ASSIGN(Preamble theirs, DecodePreamble(bytes));
    const Status same = CheckVersion(kVersion, theirs.version);
    if (!same && !(theirs.purpose != Purpose::kPeer && is_handed_over_ &&
                   is_handed_over_(theirs.session))) {
      // Best effort.
      (void)SendAnswer(socket_.get(), Verdict::kWrongVersion);
      return std::unexpected(same.error());
    }
    return Greeted{{}, theirs};
  }

  void Finish(Result<Greeted> result) {
    Stop();
    if (auto callback = std::exchange(done_, nullptr)) {
      callback(std::move(result));
    }
  }

  void Stop() {
    timer_.Stop();
    watch_.reset();
    socket_.Reset();
  }

  Loop& loop_;
  UniqueFd socket_;
  std::optional<Preamble> mine_;  // connecting side only
  Callback done_;                 // empty once called
  SessionTest is_handed_over_;    // accepting side only
  Timer timer_;
  std::optional<ReadWatch> watch_;
  std::array<std::byte, kGreetingSize> buffer_{};
  std::size_t filled_ = 0;
  std::optional<Greeted> agreed_;  // set after the header; lacks the socket
};

std::unique_ptr<Greeting> Greeting::Connecting(Loop& loop, UniqueFd socket,
                                               const Preamble& preamble,
                                               Callback done, Nanos limit) {
  auto state = std::make_shared<State>(loop, std::move(socket), preamble,
                                       std::move(done));
  state->Start(limit);
  return std::unique_ptr<Greeting>(new Greeting(std::move(state)));
}

std::unique_ptr<Greeting> Greeting::Accepting(Loop& loop, UniqueFd socket,
                                              Callback done, Nanos limit,
                                              SessionTest is_handed_over) {
  auto state =
      std::make_shared<State>(loop, std::move(socket), std::nullopt,
                              std::move(done), std::move(is_handed_over));
  state->Start(limit);
  return std::unique_ptr<Greeting>(new Greeting(std::move(state)));
}

Greeting::Greeting(std::shared_ptr<State> state) : state_(std::move(state)) {}

Greeting::~Greeting() {
  state_->Drop();
}

Status SendAnswer(int socket, Verdict verdict) {
  return SendGreeting(socket, EncodeAnswer(Answer{verdict}),
                      verdict == Verdict::kOk ? kGreetingSize : kAnswerSize);
}

Status Accept(const Greeted& greeted) {
  return SendGreeting(greeted.socket.get(),
                      EncodeAnswer({Verdict::kOk, greeted.preamble.version}),
                      kGreetingSize);
}

}  // namespace ssi::proto
