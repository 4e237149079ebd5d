// Several nodes in one process: each with its ports, all in one loop.
#include "node/membership/peers.h"

#include <optional>
#include <set>
#include <sstream>

#include <catch2/catch.hpp>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include "node/membership/reachable_address.h"
#include "proto/listen.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

const std::string kAnywhere = "127.0.0.1:0";
const std::vector<std::string> kNobody;
// More than a datagram has room for.
const std::string kFeatures(2000, 'f');

proto::Key TestKey() {
  return proto::Key::FromBytes(std::array<std::byte, proto::kKeySize>{});
}

// What a daemon has of it.
class Node {
 public:
  Node(Loop& loop, const std::string& name,
       const std::vector<std::string>& join, std::uint64_t incarnation = 0,
       const std::string& address = kAnywhere)
      : loop_(loop), name_(name) {
    listener_ = *proto::Listener::Make(loop, address, [this](UniqueFd socket) {
      OnConnection(std::move(socket));
    });
    wire::NodeInfo info;
    info.set_name(name);
    info.set_address(listener_->address());
    info.set_version("1");
    info.set_incarnation(
        incarnation != 0 ? incarnation
                         : static_cast<std::uint64_t>(clock_.Real().count()));
    info.add_cpus(0);
    info.set_pool_tag(name.starts_with("worker") ? "tag" : "");
    info.set_cpu_features(kFeatures);
    Peers::Hooks hooks;
    hooks.load = [this] {
      wire::NodeLoad status;
      status.set_runnable(load);
      return status;
    };
    hooks.on_request = [this](const wire::Request& request,
                              const std::function<void(wire::Response)>& done) {
      asked.push_back(request);
      wire::Response response;
      if (request.has_open_session()) {  // as one says that listens everywhere
        response.mutable_session()->set_address("0.0.0.0:7421");
      }
      done(std::move(response));
    };
    hooks.down = [this](const std::string& node) {
      gone.insert(node);
    };
    hooks.events = [this](const wire::EventsResponse& more) {
      news.MergeFrom(more);
    };
    peers_.emplace(loop, clock_, key_, info, std::move(hooks));
    peers_->Start(listener_->address(), join);
  }

  Peers& peers() { return *peers_; }
  [[nodiscard]] const std::string& address() const {
    return listener_->address();
  }
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] wire::NodesResponse List() const {
    wire::NodesResponse nodes;
    peers_->List(nodes);
    return nodes;
  }
  [[nodiscard]] std::string StateOf(const std::string& node) const {
    auto list = List();
    for (const auto& status : list.nodes()) {
      if (status.info().name() == node) {
        return status.state();
      }
    }
    return "";
  }
  [[nodiscard]] std::string Events() const {
    return peers_->Events().SerializeAsString();
  }

  double load = 0;
  std::vector<wire::Request> asked;
  std::set<std::string> gone;
  wire::EventsResponse news;

 private:
  void OnConnection(UniqueFd socket) {
    greetings_.push_back(proto::Greeting::Accepting(
        loop_, std::move(socket), [this](Result<proto::Greeted> greeted) {
          if (greeted &&
              proto::SendAnswer(greeted->socket.get(), proto::Verdict::kOk)) {
            peers_->Accept(*std::move(greeted));
          }
        }));
  }

  Loop& loop_;
  std::string name_;
  SystemClock clock_;
  proto::Key key_ = TestKey();
  std::vector<std::unique_ptr<proto::Greeting>> greetings_;
  std::unique_ptr<proto::Listener> listener_;
  std::optional<Peers> peers_;
};

bool RunUntil(Loop& loop, const std::function<bool()>& done,
              std::chrono::seconds limit = 20s) {
  auto end = std::chrono::steady_clock::now() + limit;
  while (!done()) {
    if (std::chrono::steady_clock::now() > end) {
      return false;
    }
    loop.run_one_for(10ms);
  }
  return true;
}

using Nodes = std::vector<std::unique_ptr<Node>>;

bool AllUp(const Nodes& nodes) {
  return std::ranges::all_of(nodes, [&](const auto& node) {
    return std::ranges::all_of(nodes, [&](const auto& other) {
      return node->StateOf(other->name()) == "up";
    });
  });
}

// Each joins by the one before it.
Nodes Start(Loop& loop, unsigned count) {
  Nodes nodes;
  for (unsigned i = 0; i < count; ++i) {
    nodes.push_back(std::make_unique<Node>(
        loop, "n" + std::to_string(i + 1),
        i == 0 ? std::vector<std::string>{}
               : std::vector<std::string>{nodes.back()->address()}));
    REQUIRE(RunUntil(loop, [&] { return AllUp(nodes); }));
  }
  return nodes;
}

bool Agree(const Nodes& nodes) {
  return std::ranges::all_of(nodes, [&](const auto& node) {
    return node->Events() == nodes[0]->Events();
  });
}

TEST_CASE("nodes that join one by one all know each other", "[node]") {
  Loop loop;
  auto nodes = Start(loop, 5);
  CHECK(RunUntil(loop, [&] { return Agree(nodes); }));
  auto all = nodes[4]->List();
  for (const auto& status : all.nodes()) {
    INFO(status.ShortDebugString());
    CHECK(status.info().version() == "1");
    CHECK_FALSE(status.info().address().empty());
  }
  // Loads get around.
  nodes[0]->load = 7.5;
  CHECK(RunUntil(loop, [&] {
    auto list = nodes[4]->List();
    return list.nodes(1).load().runnable() == 7.5;
  }));
  // The last word of one is heard by all.
  nodes[2]->peers().AnnounceLeaving();
  nodes[2]->peers().AnnounceDown();
  CHECK(RunUntil(loop, [&] {
    return nodes[0]->StateOf("n3") == "down" &&
           nodes[4]->StateOf("n3") == "down";
  }));
  CHECK(nodes[0]->gone.contains("n3"));
  const auto& news = nodes[0]->news.events();
  CHECK(news[news.size() - 1].reason() == "left");
}

TEST_CASE("all nodes forget a worker that has left the history", "[node]") {
  Loop loop;
  auto nodes = Start(loop, 2);
  for (const char* name : {"worker-1", "n3"}) {
    Node ending(loop, name, {nodes[0]->address()});
    REQUIRE(RunUntil(loop, [&] {
      return nodes[1]->StateOf(name) == "up" && ending.StateOf("n2") == "up";
    }));
    ending.peers().AnnounceDown();
    REQUIRE(RunUntil(loop, [&] { return nodes[0]->StateOf(name) == "down"; }));
  }
  nodes.push_back(std::make_unique<Node>(loop, "worker-2",
                                         std::vector{nodes[0]->address()}));
  REQUIRE(RunUntil(loop, [&] { return AllUp(nodes) && Agree(nodes); }));
  CHECK(nodes[2]->peers().Knows("worker-1"));
  CHECK(nodes[2]->peers().Names() == "worker-2, n1, n2, n3");
  for (std::size_t i = 0; i < balancer::History::kMaxEvents; ++i) {
    nodes[1]->peers().AnnounceLeaving();
    loop.poll();
  }
  CHECK(RunUntil(loop, [&] {
    return std::ranges::none_of(nodes, [](const auto& node) {
      return node->peers().Knows("worker-1");
    });
  }));
  CHECK(nodes[0]->peers().Names() == "n1, n2, n3, worker-2");
}

TEST_CASE("fields that a datagram omits are not forgotten", "[node]") {
  Loop loop;
  auto nodes = Start(loop, 2);
  // This comes by datagram, after the one that introduces the node.
  nodes[1]->load = 7.5;
  REQUIRE(RunUntil(loop, [&] {
    return nodes[0]->List().nodes(1).load().runnable() == 7.5;
  }));
  CHECK(nodes[0]->List().nodes(1).info().cpu_features() == kFeatures);
}

TEST_CASE("a node that was never reached is listed with the reason", "[node]") {
  Loop loop;
  Node node(loop, "n1", {});
  std::string gone = Node(loop, "n2", {}).address();
  node.peers().Join(gone, [](const Status&) {});
  REQUIRE(RunUntil(loop, [&] { return node.StateOf(gone) == "never-up"; }));
  CHECK_THAT(node.List().nodes(1).reason(), Catch::Contains("refused"));
}

TEST_CASE("a request makes the connection that it needs", "[node]") {
  Loop loop;
  auto nodes = Start(loop, 3);
  std::optional<Result<wire::Response>> answer;
  wire::Request request;
  request.mutable_open_session()->set_job("a job");
  auto ask = [&](const std::string& node) {
    answer.reset();
    nodes[0]->peers().Ask(node, request, [&](Result<wire::Response> response) {
      answer = std::move(response);
    });
    return RunUntil(loop, [&] { return answer.has_value(); });
  };
  REQUIRE(ask("n3"));
  REQUIRE(answer->has_value());
  CHECK((*answer)->session().address() == nodes[2]->address());
  CHECK(nodes[2]->asked.size() == 1);
  CHECK(nodes[2]->asked[0].open_session().job() == "a job");
  REQUIRE(ask("n7"));
  CHECK(answer->error().code == ErrorCode::kInvalid);
  CHECK(answer->error().message == "no node n7 in this cluster (n1, n2, n3)");
  // It is gone, and nobody knows yet.
  nodes[2].reset();
  REQUIRE(ask("n3"));
  CHECK(answer->error().code == ErrorCode::kGone);
}

TEST_CASE("a wildcard listener advertises the route's source address",
          "[node]") {
  CHECK(Reachable("0.0.0.0:7421", HostToward("127.0.0.1:9")) ==
        "127.0.0.1:7421");
  CHECK(Reachable("192.0.2.1:7421", HostToward("127.0.0.1:9")) ==
        "192.0.2.1:7421");
  CHECK(HostToward("").empty());
}

TEST_CASE("the end of a job is reported to the peer", "[node]") {
  Loop loop;
  auto nodes = Start(loop, 2);
  nodes[0]->peers().NotifyJobEnded("n2", "a job");
  CHECK(RunUntil(loop, [&] { return nodes[1]->asked.size() == 1; }));
  CHECK(nodes[1]->asked[0].job_ended().job() == "a job");
}

TEST_CASE("a node whose clock was set back supersedes its old incarnation",
          "[node]") {
  Loop loop;
  auto nodes = Start(loop, 2);
  nodes.pop_back();
  Node again(loop, "n2", {nodes[0]->address()}, 1);
  CHECK(RunUntil(loop, [&] {
    return nodes[0]->StateOf("n2") == "up" && again.StateOf("n1") == "up" &&
           again.Events() == nodes[0]->Events();
  }));
  CHECK(again.List().nodes(0).info().incarnation() > 1);
}

// Both know each other by their new starts, when they hear of the old ones.
TEST_CASE("nodes whose clocks were put back find each other, then the others",
          "[node]") {
  Loop loop;
  auto nodes = Start(loop, 3);
  // At its old address, or at another one.
  bool moved = GENERATE(true, false);
  std::string second = moved ? kAnywhere : nodes[1]->address();
  std::string third = moved ? kAnywhere : nodes[2]->address();
  nodes.resize(1);
  nodes.push_back(std::make_unique<Node>(loop, "n2", kNobody, 1, second));
  nodes.push_back(std::make_unique<Node>(
      loop, "n3", std::vector{nodes[1]->address()}, 2, third));
  REQUIRE(RunUntil(loop, [&] {
    return nodes[1]->StateOf("n3") == "up" && nodes[2]->StateOf("n2") == "up";
  }));
  nodes[1]->peers().Join(nodes[0]->address(), [](const Status&) {});
  CHECK(RunUntil(
      loop, [&] { return AllUp(nodes) && Agree(nodes); }, 40s));
  for (const auto& node : nodes) {
    CHECK(node->List().nodes(0).info().incarnation() > 2);
  }
}

// The first is not to go on after the second, which lives.
TEST_CASE("a node does not mistake a namesake for its own old incarnation",
          "[node]") {
  Loop loop;
  auto nodes = Start(loop, 2);
  Node other(loop, "n2", {nodes[0]->address()});
  auto incarnation = [](const Node& node) {
    return node.List().nodes(0).info().incarnation();
  };
  REQUIRE(RunUntil(loop, [&] {
    return nodes[0]->List().nodes(1).info().incarnation() == incarnation(other);
  }));
  auto first = incarnation(*nodes[1]);
  std::ostringstream said;
  auto sink = std::make_shared<spdlog::sinks::ostream_sink_st>(said);
  auto& sinks = spdlog::default_logger()->sinks();
  sinks.push_back(sink);
  CHECK(RunUntil(loop, [&] {
    return said.str().find(
               "another node has this one's name, n2: the others "
               "no longer see this node") != std::string::npos;
  }));
  sinks.pop_back();
  CHECK(incarnation(*nodes[1]) == first);
}

TEST_CASE("two nodes with the same name are reported", "[node]") {
  Loop loop;
  Node first(loop, "n1", {});
  Node second(loop, "n1", {});
  std::optional<Status> joined;
  second.peers().Join(first.address(),
                      [&](Status status) { joined = std::move(status); });
  REQUIRE(RunUntil(loop, [&] { return joined.has_value(); }));
  REQUIRE_FALSE(joined->has_value());
  CHECK(joined->error().message == "another node has this one's name, n1");
}

}  // namespace
}  // namespace ssi
