// Tests slots and login nodes with real daemons. The test asks for slots in the
// name of a job that sleeps.
#include <signal.h>

#include <catch2/catch.hpp>

#include "node/control/control_client.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::vector<std::string> kSpin = {"sh", "-c", "while :; do :; done"};

void Terminate(Job& job) {
  job.front().Kill(SIGTERM);
  CHECK(job.front().Wait(10s));
}

struct SlotUser {
  explicit SlotUser(const Cluster& cluster)
      : socket(cluster.runtime_dir() + "/control"),
        job(cluster, {}, {"sleep", "100"}) {
    wire::Request request;
    request.mutable_why()->set_pid(job.CommandPid());
    const auto response = AskDaemon(socket, request);
    REQUIRE(response);
    id = response->why().process().job();
  }

  // Returns the slots on n2, or -1 if that is not open.
  [[nodiscard]] int Ask(unsigned wanted, unsigned used = 0) const {
    wire::Request request;
    request.mutable_slots()->set_job(id);
    request.mutable_slots()->set_wanted(wanted);
    (*request.mutable_slots()->mutable_used())["n2"] = used;
    const auto response = AskDaemon(socket, request, 1s);
    REQUIRE(response);
    const auto& slots = response->slots();
    REQUIRE(slots.home_memory_free() > 0);
    return slots.nodes().empty() ? -1
                                 : static_cast<int>(slots.nodes(0).slots());
  }
  [[nodiscard]] bool Gets(int slots, unsigned used = 0) const {
    return Eventually([&] { return Ask(999, used) == slots; }, 15s);
  }

  std::string socket;
  Job job;
  std::string id;
};

TEST_CASE("jobs share a node's slots with each other and with direct tasks") {
  const Cluster cluster(2, {"--balance", "--ssid-option=--cpus=0-127",
                            "--ssid-option=--max-guests=8"});
  SlotUser first(cluster);
  SlotUser second(cluster);
  CHECK(first.Gets(8));
  CHECK(second.Ask(999) == 0);
  CHECK(first.Gets(4, 4));
  CHECK(second.Gets(4));
  Terminate(second.job);
  CHECK(first.Gets(8));

  Spawn anywhere;
  anywhere.directory = "/";
  Job task(cluster, {"--direct"}, {"sleep", "100"}, anywhere);
  CHECK(first.Gets(7));
  CHECK(Eventually(
      [&] {
        return first.Ask(999) == 7 &&
               cluster.Ssictl({"ps"}).out.contains(" direct ");
      },
      10s));
  Terminate(task);
  CHECK(first.Gets(8));

  ::kill(cluster.daemon("n2"), SIGSTOP);
  CHECK(first.Gets(-1));
  ::kill(cluster.daemon("n2"), SIGCONT);
  CHECK(first.Gets(8));
  Terminate(first.job);
}

TEST_CASE("a job gets all CPUs of an idle node, and keeps them") {
  const Cluster cluster(2, {"--balance", "--ssid-option=--cpus=896-1023"});
  SlotUser user(cluster);
  CHECK(user.Gets(128));
  CHECK(user.Ask(0, 127) == 128);
  CHECK_FALSE(Eventually([&] { return user.Ask(9, 128) != 128; }, 2s));
  Terminate(user.job);
}

TEST_CASE("a guest without a slot takes a CPU only while it computes") {
  const std::string cpu = std::to_string(Cluster::AllCpus().back());
  const Cluster cluster(2, {"--balance", "--ssid-option=--cpus=" + cpu,
                            "--ssid-option=--no-accept-jobs"});
  SlotUser user(cluster);
  CHECK(user.Gets(1));
  Job guest(cluster, {"--on", "n2"}, kSpin);
  REQUIRE(cluster.SeenComputing("n2"));
  CHECK(user.Gets(0));
  CHECK_FALSE(Eventually([&] { return user.Ask(1) > 0; }, 2500ms));
  Terminate(guest);
  Job sleeper(cluster, {"--on", "n2"}, {"sleep", "100"});
  REQUIRE(cluster.WaitForBodies("n2", 1));
  CHECK(user.Gets(1));
  Terminate(sleeper);
  Terminate(user.job);
}

TEST_CASE("a login node sends its only computation away, and takes no guest") {
  const Cluster cluster(2, {"--balance", "--login-node"});
  CHECK(cluster.Ssictl({"nodes"}).out.contains(" login "));
  const Output named = RunToEnd(
      cluster.Ours({"ssirun", "--direct", "--near", "n1", "echo", "ran"}));
  CHECK(named.out == "ran\n");

  wire::Request request;
  request.mutable_open_session()->set_node("n1");
  request.mutable_open_session()->set_home("n2");
  const auto opened =
      AskDaemon(cluster.runtime_dir() + "/local/n2/control", request);
  REQUIRE_FALSE(opened);
  CHECK_THAT(opened.error().message, Catch::Contains("n1 is a login node"));

  Job job(cluster, {}, kSpin);
  CHECK(cluster.SeenComputing("n2"));
  Terminate(job);
}

}  // namespace
}  // namespace ssi::test
