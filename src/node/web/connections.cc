#include "node/web/connections.h"

#include <list>
#include <optional>
#include <utility>

#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>

#include "base/asio.h"

namespace ssi::web {

namespace {

namespace beast = boost::beast;
namespace http = boost::beast::http;

constexpr std::string_view kBearer = "Bearer ";

std::string AsString(beast::string_view text) {
  return {text.data(), text.size()};
}

HttpRequest ReadRequest(const http::request<http::string_body>& message) {
  HttpRequest request;
  request.method = AsString(message.method_string());
  request.path = AsString(message.target());
  request.path = request.path.substr(0, request.path.find('?'));
  request.host = AsString(message[http::field::host]);
  request.origin = AsString(message[http::field::origin]);
  request.accept = AsString(message[http::field::accept]);
  auto authorization = AsString(message[http::field::authorization]);
  if (authorization.starts_with(kBearer)) {
    request.secret = authorization.substr(kBearer.size());
  }
  request.body = message.body();
  return request;
}

// The headers forbid loading foreign resources and embedding the page.
http::response<http::string_body> WriteAnswer(HttpAnswer answer) {
  http::response<http::string_body> message;
  message.result(answer.status);
  message.set(http::field::content_type, answer.type);
  message.set(http::field::cache_control, "no-store");
  message.set("Content-Security-Policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; "
              "img-src 'self'; connect-src 'self'; base-uri 'none'; "
              "form-action 'none'; frame-ancestors 'none'");
  message.set("X-Content-Type-Options", "nosniff");
  message.set("X-Frame-Options", "DENY");
  message.set("Referrer-Policy", "no-referrer");
  message.set("Cross-Origin-Resource-Policy", "same-origin");
  message.set("Cross-Origin-Opener-Policy", "same-origin");
  message.body() = std::move(answer.body);
  message.prepare_payload();
  return message;
}

// Returns the response for a client error, or nullopt for other errors.
std::optional<HttpAnswer> ClientErrorResponse(const beast::error_code& failed) {
  if (failed == http::error::header_limit) {
    return HttpError(431, "the header is too long");
  }
  if (failed == http::error::body_limit) {
    return HttpError(413, "the request is too long");
  }
  if (failed.category() ==
          make_error_code(http::error::bad_method).category() &&
      failed != http::error::end_of_stream &&
      failed != http::error::partial_message) {
    return HttpError(400, "malformed HTTP request");
  }
  return std::nullopt;
}

}  // namespace

struct Connections::State {
  Handle handle;
  Nanos patience;
  // Connections waiting for a request (longest-idle first), and connections
  // being answered.
  std::list<std::shared_ptr<Connection>> silent;
  std::list<std::shared_ptr<Connection>> busy;
};

// Pending operations keep a connection alive, even after it has left the lists.
class Connections::Connection
    : public std::enable_shared_from_this<Connections::Connection> {
 public:
  Connection(Loop& loop, UniqueFd socket, const std::shared_ptr<State>& state)
      : stream_(loop.context()),
        buffer_(kMaxHeaderBytes + kMaxBodyBytes),
        patience_(state->patience),
        state_(state) {
    beast::error_code failed;
    stream_.socket().assign(asio::ip::tcp::v4(), socket.get(), failed);
    if (!failed) {
      (void)socket.Release();
    }
  }

  void Close() { stream_.close(); }

  void Read() {
    parser_.emplace();
    parser_->header_limit(kMaxHeaderBytes);
    parser_->body_limit(kMaxBodyBytes);
    stream_.expires_after(patience_);
    http::async_read(stream_, buffer_, *parser_,
                     [self = shared_from_this()](
                         const beast::error_code& failed,
                         std::size_t /*size*/) { self->OnRead(failed); });
  }

 private:
  void OnRead(const beast::error_code& failed) {
    auto state = state_.lock();
    if (!state) {
      return;
    }
    if (failed) {
      if (auto wrong = ClientErrorResponse(failed)) {
        Send(*std::move(wrong), false);
      } else {
        End(*state);
      }
      return;
    }
    stream_.expires_never();  // the handler has its own timeouts
    state->silent.remove(shared_from_this());
    state->busy.push_back(shared_from_this());
    state->handle(ReadRequest(parser_->get()),
                  [self = shared_from_this()](HttpAnswer answer) {
                    self->Send(std::move(answer), self->parser_->keep_alive());
                  });
  }

  void Send(HttpAnswer answer, bool keep_alive) {
    answer_ = WriteAnswer(std::move(answer));
    answer_.keep_alive(keep_alive);
    stream_.expires_after(patience_);
    http::async_write(
        stream_, answer_,
        [self = shared_from_this(), keep_alive](const beast::error_code& failed,
                                                std::size_t /*size*/) {
          self->OnSent(!failed && keep_alive);
        });
  }

  void OnSent(bool goes_on) {
    auto state = state_.lock();
    if (!state) {
      return;
    }
    if (!goes_on) {
      End(*state);
      return;
    }
    state->busy.remove(shared_from_this());
    state->silent.push_back(shared_from_this());
    Read();
  }

  void End(State& state) {
    state.silent.remove(shared_from_this());
    state.busy.remove(shared_from_this());
    Close();
  }

  beast::tcp_stream stream_;
  beast::flat_buffer buffer_;
  std::optional<http::request_parser<http::string_body>> parser_;
  http::response<http::string_body> answer_;
  Nanos patience_;
  std::weak_ptr<State> state_;
};

Connections::Connections(Loop& loop, Handle handle, Nanos patience)
    : loop_(loop),
      state_(
          std::make_shared<State>(State{std::move(handle), patience, {}, {}})) {
}

Connections::~Connections() {
  for (auto* list : {&state_->silent, &state_->busy}) {
    for (const auto& connection : *list) {
      connection->Close();
    }
  }
}

void Connections::Add(UniqueFd socket) {
  if (state_->silent.size() + state_->busy.size() >= kMaxConnections) {
    if (state_->silent.empty()) {
      return;  // all are being answered
    }
    state_->silent.front()->Close();
    state_->silent.pop_front();
  }
  auto connection =
      std::make_shared<Connection>(loop_, std::move(socket), state_);
  state_->silent.push_back(connection);
  connection->Read();
}

}  // namespace ssi::web
