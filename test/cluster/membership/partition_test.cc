// Five nodes on a network that is partitioned into three and two.
#include <signal.h>

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include "cluster/membership/network.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr unsigned kNodes = 5;
constexpr unsigned kFirstOfOthers = 4;

class Five {
 public:
  explicit Five(const std::vector<std::string>& options = {}) {
    key_ = directory_.path() + "/key";
    Spawn init;
    init.command = {kBin + "/ssictl", "init", "--key", key_};
    REQUIRE(Describe(RunToEnd(init).status) == "exit 0");
    for (unsigned i = 1; i <= kNodes; ++i) {
      StartNode(i, options);
    }
  }
  ~Five() {
    for (const auto& daemon : daemons_) {
      daemon.Kill(SIGTERM);
    }
    for (auto& daemon : daemons_) {
      CHECK(daemon.Wait(15s));
    }
  }
  Five(const Five&) = delete;
  Five& operator=(const Five&) = delete;
  Five(Five&&) = delete;
  Five& operator=(Five&&) = delete;

  [[nodiscard]] std::string DirectoryOf(unsigned node) const {
    return fmt::format("{}/n{}", directory_.path(), node);
  }
  [[nodiscard]] std::vector<View> Views(unsigned first, unsigned last) const {
    std::vector<View> views;
    for (unsigned i = first; i <= last; ++i) {
      views.emplace_back(DirectoryOf(i) + "/control");
    }
    return views;
  }
  // Whether nodes `from` to `to` see all of `first` to `last` in `state`.
  [[nodiscard]] bool See(unsigned from, unsigned to, unsigned first,
                         unsigned last, const std::string& state,
                         std::chrono::milliseconds limit) const {
    bool all = true;
    for (unsigned i = first; i <= last; ++i) {
      all = all && AllSee(Views(from, to), fmt::format("n{}", i), state, limit);
    }
    return all;
  }
  void Part(bool apart) const {
    for (unsigned i = kFirstOfOthers; i <= kNodes; ++i) {
      network_.Move(i, apart);
    }
  }
  Child Run(unsigned node, const std::string& name,
            std::vector<std::string> command) const {
    Spawn spawn;
    spawn.command = std::move(command);
    spawn.environment = {{"SSI_RUNTIME_DIR", DirectoryOf(node)}};
    spawn.out = directory_.path() + "/" + name + ".out";
    spawn.err = directory_.path() + "/" + name + ".err";
    spawn.directory = directory_.path();
    return network_.Start(node, spawn);
  }
  [[nodiscard]] std::string Said(const std::string& name) const {
    return ReadAllOf(directory_.path() + "/" + name + ".out") +
           ReadAllOf(directory_.path() + "/" + name + ".err");
  }

  [[nodiscard]] std::size_t Guests(unsigned node) const {
    return Cluster::BodiesBelow(daemons_.at(node - 1).pid()).size();
  }

  static const std::string kBin;

 private:
  void StartNode(unsigned node, const std::vector<std::string>& options) {
    std::vector<std::string> command = {kBin + "/ssid",
                                        "--foreground",
                                        "--no-balance",
                                        "--name",
                                        fmt::format("n{}", node),
                                        "--key",
                                        key_,
                                        "--listen",
                                        "0.0.0.0:7421"};
    if (node > 1 && options.empty()) {
      command.insert(command.end(), {"--join", "10.9.0.1:7421"});
    }
    command.insert(command.end(), options.begin(), options.end());
    daemons_.push_back(Run(node, fmt::format("ssid{}", node), command));
    INFO(Said(fmt::format("ssid{}", node)));
    REQUIRE(AllSee(Views(node, node), fmt::format("n{}", node), "up", 15s));
  }

  TemporaryDirectory directory_;
  std::string key_;
  Network network_{kNodes};
  std::vector<Child> daemons_;
};
const std::string Five::kBin = SSI_BIN_DIR;

TEST_CASE("a partitioned cluster merges again", "[membership]") {
  Five five;
  REQUIRE(five.See(1, 5, 1, 5, "up", 20s));
  // It computes on the far side, and its calls are home's.
  auto job = five.Run(1, "job",
                      {Five::kBin + "/ssirun", "--on", "n4", "perl", "-e",
                       "$| = 1; for (1..400) {print qq($_\n); "
                       "select(undef, undef, undef, 0.05)}"});
  REQUIRE(Eventually(
      [&] { return five.Said("job").find("10\n") != std::string::npos; }, 20s));
  REQUIRE(five.Guests(4) == 1);
  five.Part(true);
  CHECK(five.See(1, 3, 4, 5, "down", 30s));
  CHECK(five.See(4, 5, 1, 3, "down", 30s));
  CHECK(five.See(1, 3, 1, 3, "up", 1s));
  CHECK(five.See(4, 5, 4, 5, "up", 1s));
  five.Part(false);
  CHECK(five.See(1, 5, 1, 5, "up", 60s));
  CHECK(AllAgree(five.Views(1, 5), 30s));
  INFO(five.Said("job"));
  CHECK(Describe(job.Wait(60s)) == "exit 0");
  CHECK_THAT(five.Said("job"), Contains("\n400\n"));
}

TEST_CASE("nodes on one link find each other", "[membership]") {
  Five five({"--discover"});
  CHECK(five.See(1, 5, 1, 5, "up", 20s));
  CHECK(AllAgree(five.Views(1, 5), 20s));
}

}  // namespace
}  // namespace ssi::test
