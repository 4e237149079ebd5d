// HTTP from clients that are slow, many, or speak something else.
#include "node/web/connections.h"

#include <sys/socket.h>

#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "client.h"
#include "proto/listen.h"

namespace ssi::web {
namespace {

using namespace std::chrono_literals;
using test::ConnectTo;
using test::Parse;
using test::ReadToEnd;

// Answers with the path.
class Echo {
 public:
  explicit Echo(Nanos patience)
      : connections_(
            loop_,
            [](const HttpRequest& request, const HttpRespond& respond) {
              respond({.body = request.path});
            },
            patience) {
    auto listener = proto::Listener::Make(
        loop_, "127.0.0.1:0",
        [this](UniqueFd socket) { connections_.Add(std::move(socket)); });
    REQUIRE(listener);
    listener_ = *std::move(listener);
    thread_ = std::thread([this] { loop_.run(); });
  }
  ~Echo() {
    loop_.stop();
    thread_.join();
  }
  Echo(const Echo&) = delete;
  Echo& operator=(const Echo&) = delete;
  Echo(Echo&&) = delete;
  Echo& operator=(Echo&&) = delete;

  [[nodiscard]] std::uint16_t port() const {
    const auto& address = listener_->address();
    return *ParseNumber<std::uint16_t>(
        std::string_view(address).substr(address.rfind(':') + 1));
  }

 private:
  Loop loop_;
  Connections connections_;
  std::unique_ptr<proto::Listener> listener_;
  std::thread thread_;
};

void Send(const UniqueFd& socket, const std::string& text) {
  (void)::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
}

TEST_CASE("one connection serves several requests") {
  Echo echo(10s);
  auto socket = ConnectTo(echo.port());
  Send(socket, "GET /one?x HTTP/1.1\r\nHost: x\r\n\r\n");
  Send(socket, "GET /two HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  auto all = ReadToEnd(socket);
  CHECK(all.find("\r\n\r\n/oneHTTP") != std::string::npos);
  CHECK(all.ends_with("\r\n\r\n/two"));
}

TEST_CASE("oversized or malformed requests are refused with a message") {
  Echo echo(10s);
  auto ask = [&echo](const std::string& text) {
    auto socket = ConnectTo(echo.port());
    Send(socket, text);
    ::shutdown(socket.get(), SHUT_WR);
    return Parse(ReadToEnd(socket)).status;
  };
  CHECK(ask("GET / HTTP/1.1\r\nX: " +
            std::string(Connections::kMaxHeaderBytes, 'x') + "\r\n\r\n") ==
        431);
  CHECK(ask("POST / HTTP/1.1\r\nContent-Length: 999999999\r\n\r\n") == 413);
  CHECK(ask("hello\r\n\r\n") == 400);
  CHECK(ask("GET / HTTP/1.1\r\nHost") == 0);  // it has left
  CHECK(ask("GET / HTTP/1.1\r\nHost: x\r\n\r\n") == 200);
}

TEST_CASE("a client that does not finish its request is disconnected") {
  Echo echo(100ms);
  auto silent = ConnectTo(echo.port());
  auto slow = ConnectTo(echo.port());
  Send(slow, "GET / HTTP/1.1\r\nHost: ");
  CHECK(Parse(ReadToEnd(silent)).status == 0);
  CHECK(Parse(ReadToEnd(slow)).status == 0);
}

TEST_CASE("a request is served despite hundreds of open connections") {
  Echo echo(10s);
  std::vector<UniqueFd> idle;
  for (int i = 0; i < 300; ++i) {
    idle.push_back(ConnectTo(echo.port()));
  }
  auto socket = ConnectTo(echo.port());
  Send(socket, "GET /here HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(Parse(ReadToEnd(socket)).body == "/here");
  CHECK(ReadToEnd(idle.front()).empty());  // it had to go
}

}  // namespace
}  // namespace ssi::web
