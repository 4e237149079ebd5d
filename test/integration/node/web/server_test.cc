// Tests the web server's access control over real sockets, with a fake daemon.
#include "node/web/server.h"

#include <atomic>
#include <thread>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "client.h"

namespace ssi::web {
namespace {

using test::ClientResponse;
using test::Say;

constexpr const char* kHostile =
    "</script><img src=x onerror=\"alert(1)\">\n'\\ \xc3\xa9";

// A cluster with one process, which can be moved.
class FakeDaemon {
 public:
  void Answer(const wire::Request& request, const Respond& respond) {
    wire::Response response;
    if (request.has_nodes()) {
      ++looks;
      auto& node = *response.mutable_nodes()->add_nodes();
      node.mutable_info()->set_name("n1");
      node.set_state("up");
    } else if (request.has_processes()) {
      auto& process = *response.mutable_processes()->add_processes();
      process.set_pid(7);
      process.set_command(kHostile);
    } else if (request.has_move()) {
      ++moves;
      if (request.move().node() == "far") {
        return;  // it takes its time
      }
      response.mutable_move()->set_outcome(wire::MoveResponse::MOVED);
    } else if (request.has_jobs()) {
      response.mutable_jobs();
    } else {
      response.mutable_moves()->mutable_totals()->set_moved(5);
    }
    respond(response);
  }

  std::atomic<int> looks = 0;
  std::atomic<int> moves = 0;
};

class Served {
 public:
  Served()
      : server_(loop_, clock_, {"n1", "figures"},
                [this](const wire::Request& request, const Respond& respond) {
                  daemon.Answer(request, respond);
                }) {
    auto invited = server_.IssueLink({});
    REQUIRE(invited.error() == "");
    const auto& address = invited.web().link();
    auto hash = address.find("/#");
    REQUIRE(address.starts_with("http://127.0.0.1:"));
    REQUIRE(hash != std::string::npos);
    link = address.substr(hash + 2);
    auto colon = address.rfind(':');
    port = *ParseNumber<std::uint16_t>(
        std::string_view(address).substr(colon + 1, hash - colon - 1));
    thread_ = std::thread([this] { loop_.run(); });
  }
  ~Served() {
    loop_.stop();
    thread_.join();
  }
  Served(const Served&) = delete;
  Served& operator=(const Served&) = delete;
  Served(Served&&) = delete;
  Served& operator=(Served&&) = delete;

  [[nodiscard]] std::string Enter() const {
    auto heard =
        Say(port, {.method = "POST", .path = "/api/session", .secret = link});
    REQUIRE(heard.status == 200);
    auto begin = heard.body.find(":\"") + 2;
    return heard.body.substr(begin, heard.body.find('"', begin) - begin);
  }

  FakeDaemon daemon;
  std::string link;
  std::uint16_t port = 0;

 private:
  Loop loop_;
  SystemClock clock_;
  Server server_;
  std::thread thread_;
};

TEST_CASE("the page is public but the data needs a session") {
  Served served;
  auto page = Say(served.port, {});
  CHECK(page.status == 200);
  CHECK(page.body.find("<!doctype html>") == 0);
  for (const char* line :
       {"Content-Security-Policy: default-src 'none'; script-src 'self'",
        "X-Content-Type-Options: nosniff", "Referrer-Policy: no-referrer",
        "X-Frame-Options: DENY"}) {
    CHECK(page.head.find(line) != std::string::npos);
  }
  for (const char* path :
       {"/api/picture", "/api/past", "/api/request", "/metrics"}) {
    INFO(path);
    CHECK(Say(served.port, {.path = path}).status == 401);
    CHECK(Say(served.port, {.path = path, .secret = served.link}).status ==
          401);
  }
  CHECK(Say(served.port, {.path = "/nothing"}).status == 404);
  CHECK(Say(served.port, {.method = "DELETE"}).status == 405);
  auto session = served.Enter();
  auto picture = Say(served.port, {.path = "/api/picture", .secret = session});
  CHECK(picture.status == 200);
  CHECK(picture.body.find("\"n1\"") != std::string::npos);
  CHECK(Say(served.port, {.path = "/api/past", .secret = session}).status ==
        200);
}

TEST_CASE("a link works once, and says so") {
  Served served;
  (void)served.Enter();
  auto again =
      Say(served.port,
          {.method = "POST", .path = "/api/session", .secret = served.link});
  CHECK(again.status == 401);
  CHECK(again.body.find("`ssictl web` prints a new one") != std::string::npos);
}

TEST_CASE("foreign host names and origins are rejected") {
  Served served;
  auto session = served.Enter();
  test::ClientRequest move{.method = "POST",
                           .path = "/api/request",
                           .secret = session,
                           .body = R"({"move": {"pid": 7, "node": "n2"}})"};
  auto rebound = move;
  rebound.host = "evil.example:80";
  CHECK(Say(served.port, rebound).status == 421);
  auto foreign = move;
  foreign.more = "Origin: http://evil.example\r\n";
  CHECK(Say(served.port, foreign).status == 403);
  CHECK(served.daemon.moves == 0);
  auto own = move;
  own.host = "localhost:8080";  // through a tunnel
  own.more = "Origin: http://localhost:8080\r\n";
  auto moved = Say(served.port, own);
  CHECK(moved.status == 200);
  CHECK(moved.body.find("MOVED") != std::string::npos);
  CHECK(served.daemon.moves == 1);
}

TEST_CASE("a slow action is acknowledged before it completes") {
  Served served;
  auto session = served.Enter();
  auto heard = Say(served.port, {.method = "POST",
                                 .path = "/api/request",
                                 .secret = session,
                                 .body = R"({"move": {"node": "far"}})"});
  CHECK(heard.status == 202);
}

TEST_CASE("names are preserved and escaped in JSON") {
  Served served;
  auto picture =
      Say(served.port, {.path = "/api/picture", .secret = served.Enter()});
  CHECK(picture.head.find("application/json") != std::string::npos);
  CHECK(picture.body.find("</script>") == std::string::npos);
  CHECK(picture.body.find("onerror=\\\"alert(1)\\\"") != std::string::npos);
  CHECK(picture.body.find("\xc3\xa9") != std::string::npos);
}

TEST_CASE("all clients share one cached cluster snapshot") {
  Served served;
  auto session = served.Enter();
  int before = served.daemon.looks;
  for (int i = 0; i < 20; ++i) {
    CHECK(
        Say(served.port, {.path = "/api/picture", .secret = session}).status ==
        200);
  }
  // More than one only where this takes longer than a picture is new.
  CHECK(served.daemon.looks - before < 10);
}

TEST_CASE("metrics need their secret and come in the requested format") {
  Served served;
  auto text = Say(served.port, {.path = "/metrics", .secret = "figures"});
  CHECK(text.status == 200);
  CHECK(text.head.find("text/plain; version=0.0.4") != std::string::npos);
  CHECK(text.body.find("ssi_moves_total{outcome=\"moved\"} 5") !=
        std::string::npos);
  auto open =
      Say(served.port, {.path = "/metrics",
                        .secret = "figures",
                        .more = "Accept: application/openmetrics-text\r\n"});
  CHECK(open.head.find("application/openmetrics-text") != std::string::npos);
  CHECK(open.body.ends_with("# EOF\n"));
  CHECK(
      Say(served.port, {.path = "/metrics", .secret = served.Enter()}).status ==
      401);
}

TEST_CASE("invitations are for the port that is asked for") {
  Loop loop;
  SystemClock clock;
  Server server(loop, clock, {"n1", "figures"},
                [](const auto&, const auto&) {});
  auto first = *server.Listen(0);
  CHECK(*server.Listen(0) == first);
  CHECK(*server.Listen(first) == first);
  CHECK_FALSE(server.Listen(99999));
  Server other(loop, clock, {"n2", "figures"}, [](const auto&, const auto&) {});
  wire::WebRequest request;
  request.set_port(first);
  CHECK(other.IssueLink(request).error().find("listen on") !=
        std::string::npos);
  request.set_metrics(true);
  CHECK(server.IssueLink(request).web().secret() == "figures");
  CHECK(server.IssueLink(request).web().link() ==
        fmt::format("http://127.0.0.1:{}/metrics", first));
}

}  // namespace
}  // namespace ssi::web
