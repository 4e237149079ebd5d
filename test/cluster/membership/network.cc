#include "cluster/membership/network.h"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;

// Once it says so, the namespaces are there.
const std::vector<std::string> kStay = {"sh", "-c",
                                        "echo here; exec sleep 1000"};

}  // namespace

std::vector<std::string> Network::Inside(const NamespaceHolder& keeper) const {
  return {"nsenter", "--preserve-credentials", "-U", "-n", "-t", keeper.pid};
}

void Network::Run(const NamespaceHolder& keeper,
                  const std::string& script) const {
  Spawn spawn;
  spawn.command = Inside(keeper);
  spawn.command.insert(spawn.command.end(), {"sh", "-ec", script});
  auto run = RunToEnd(spawn);
  INFO(script << run.out << run.err);
  REQUIRE(Describe(run.status) == "exit 0");
}

Network::Network(unsigned machines) {
  unsigned holders = 0;  // each needs a file of its own to report readiness
  auto keep = [&](std::vector<std::string> command) {
    Spawn spawn;
    spawn.command = std::move(command);
    spawn.command.insert(spawn.command.end(), kStay.begin(), kStay.end());
    spawn.out = directory_.path() + "/" + std::to_string(holders++);
    NamespaceHolder keeper;
    keeper.process = std::make_unique<Child>(spawn);
    keeper.pid = std::to_string(keeper.process->pid());
    REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "here\n"; }, 10s));
    return keeper;
  };
  switches_ = keep({"unshare", "-U", "-r", "-n"});
  Run(switches_,
      "for bridge in one two; do ip link add $bridge type bridge; "
      "ip link set $bridge up; done");
  for (unsigned i = 1; i <= machines; ++i) {
    auto command = Inside(switches_);
    command.insert(command.end(), {"unshare", "-n"});
    machines_.push_back(keep(command));
    const NamespaceHolder& machine = machines_.back();
    Run(switches_,
        fmt::format("ip link add p{0} type veth peer name eth0 netns "
                    "{1}; ip link set p{0} master one up",
                    i, machine.pid));
    Run(machine, fmt::format("ip address add 10.9.0.{}/24 dev eth0; "
                             "ip link set eth0 up; ip link set lo up",
                             i));
  }
}

Child Network::Start(unsigned machine, Spawn spawn) const {
  auto command = Inside(machines_.at(machine - 1));
  command.insert(command.end(), spawn.command.begin(), spawn.command.end());
  spawn.command = std::move(command);
  return Child(spawn);
}

void Network::Move(unsigned machine, bool other_switch) const {
  Run(switches_, fmt::format("ip link set p{} master {}", machine,
                             other_switch ? "two" : "one"));
}

}  // namespace ssi::test
