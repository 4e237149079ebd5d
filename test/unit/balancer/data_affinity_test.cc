#include "balancer/data_affinity.h"

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;
using Waits = std::map<std::string, Nanos>;

// Adds samples of one second each, and returns the data node or "".
std::string After(DataAffinity& affinity, int seconds, const std::string& where,
                  const Waits& waits = {}) {
  DataAffinity::Sample sample{
      .time = 1s, .where = where, .is_at_home = where == "home", .cpus = 0.1};
  for (const auto& [node, time] : waits) {
    sample.waits[node] = {time, static_cast<std::uint64_t>(time / 1ms)};
  }
  for (int i = 0; i < seconds; ++i) {
    affinity.Add(sample);
  }
  return affinity.Find("home").value_or(DataNode()).name;
}

TEST_CASE("a data node has two thirds of a process's requests") {
  const auto [waits, expected] = GENERATE(table<Waits, std::string>({
      {{{"b", 800ms}}, "b"},
      {{{"b", 600ms}, {"c", 200ms}}, "b"},
      {{{"b", 450ms}, {"c", 350ms}}, ""},
      {{{"b", 50ms}}, ""},
      {{{"home", 800ms}}, ""},
  }));
  DataAffinity affinity;
  CHECK(After(affinity, 3, "home", waits) == expected);
}

TEST_CASE("a data node is found from a third node") {
  DataAffinity affinity;
  CHECK(After(affinity, 3, "c", {{"b", 800ms}}) == "b");
}

TEST_CASE("a data node is forgotten once its files are no longer used") {
  DataAffinity affinity;
  REQUIRE(After(affinity, 3, "home", {{"b", 800ms}}) == "b");
  CHECK(After(affinity, 8, "home").empty());
}

TEST_CASE("a data node is remembered there, and longer at each return") {
  DataAffinity affinity;
  REQUIRE(After(affinity, 3, "home", {{"b", 600ms}, {"c", 200ms}}) == "b");
  CHECK(After(affinity, 55, "b", {{"c", 500ms}}) == "b");
  CHECK(After(affinity, 10, "b", {{"c", 500ms}}).empty());
  REQUIRE(After(affinity, 3, "home", {{"b", 800ms}}) == "b");
  CHECK(After(affinity, 200, "b") == "b");
}

TEST_CASE("waiting that goes on at the data node is remembered at home") {
  DataAffinity affinity;
  const Waits waits = {{"b", 900ms}};
  REQUIRE(After(affinity, 3, "home", waits) == "b");
  CHECK(affinity.Find("home").value_or(DataNode()).wait_there == 0);
  REQUIRE(After(affinity, 9, "b", waits) == "b");
  REQUIRE(After(affinity, 30, "home", waits) == "b");
  CHECK(affinity.Find("home").value_or(DataNode()).wait_there ==
        Approx(9).epsilon(0.01));
}

}  // namespace
}  // namespace ssi::balancer
