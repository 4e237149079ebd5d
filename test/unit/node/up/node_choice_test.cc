#include "node/up/node_choice.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

NodeLine Hello(const std::string& ways) {
  return *ParseNodeLine("ssi-node vm hello missing 6.1.0 " + ways);
}

// The value behind an option; "-" where it is not there.
std::string ValueOf(const std::vector<std::string>& options,
                    const std::string& name) {
  auto at = std::ranges::find(options, name);
  return at == options.end() || at + 1 == options.end() ? "-" : *(at + 1);
}

TEST_CASE("hosts with the same host name get distinct node names", "[up]") {
  const auto hello = Hello("10.0.0.1 4 10.0.0.2 22");
  CHECK(ChooseNodeName(hello, {.name = "b"}, {}) == "vm");
  CHECK(ChooseNodeName(hello, {.name = "b"}, {"vm"}) == "b");
  CHECK(ChooseNodeName(hello, {.name = "b"}, {"vm", "b"}) == "vm-2");
  CHECK(ChooseNodeName(hello, {.name = "b"}, {"vm", "b", "vm-2"}) == "vm-3");
}

TEST_CASE("a node joins through the address that the login came from", "[up]") {
  const SavedCluster::Node node{.host = {.name = "b"}, .name = "b"};
  const Home home{"a", 77, "0.0.0.0:7421"};
  auto options = OptionsFor(node, OptionSource::kGiven,
                            Hello("10.0.0.1 4 10.0.0.2 22"), home);
  CHECK(ValueOf(options, "--home") == "a");
  CHECK(ValueOf(options, "--home-started") == "77");
  CHECK(ValueOf(options, "--name") == "b");
  CHECK(ValueOf(options, "--join") == "10.0.0.1:7421");
  CHECK(ValueOf(options, "--listen") == "0.0.0.0:0");
  CHECK(ValueOf(options, "--max-guests") == "-");

  options = OptionsFor(node, OptionSource::kGiven,
                       Hello("fd00::1 4 fd00::2 22"), home);
  CHECK(ValueOf(options, "--listen") == "[::]:0");

  // One that listens at one address only is reached nowhere else.
  options =
      OptionsFor(node, OptionSource::kGiven, Hello("10.0.0.1 4 10.0.0.2 22"),
                 {"a", 77, "10.1.0.1:7421"});
  CHECK(ValueOf(options, "--join") == "10.1.0.1:7421");

  // A login that does not tell its way.
  options = OptionsFor(node, OptionSource::kGiven, Hello(""), home);
  CHECK(ValueOf(options, "--join") == "-");
}

TEST_CASE("slots, port and more options reach ssid", "[up]") {
  const SavedCluster::Node node{.host = {.name = "b", .slots = 4},
                                .name = "b",
                                .settings = {7500, {"--owner", "share"}}};
  auto options =
      OptionsFor(node, OptionSource::kGiven, Hello("10.0.0.1 4 10.0.0.2 22"),
                 {"a", 77, "0.0.0.0:7500"});
  CHECK(ValueOf(options, "--max-guests") == "4");
  CHECK(ValueOf(options, "--listen") == "0.0.0.0:7500");
  CHECK(ValueOf(options, "--owner") == "share");
  // What is for ssid stands behind "--".
  CHECK(std::ranges::find(options, "--") <
        std::ranges::find(options, "--name"));
}

TEST_CASE("a node of Slurm finds its home where srun came from", "[up]") {
  const LoginEndpoints way =
      EndpointsOf(*ParseNodeLine("ssi-node n2 hello ready 6.1.0 10.0.0.1"));
  CHECK(way.from == "10.0.0.1");
  CHECK(way.to.empty());
}

}  // namespace
}  // namespace ssi::up
