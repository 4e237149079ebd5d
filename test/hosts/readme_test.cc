// Runs the README's examples as typed, on three emulated hosts.
#include <sstream>

#include <catch2/catch.hpp>

#include "hosts/hosts.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Joins the README's "$ " lines into a script that stops at the first failure.
std::string ReadmeScript() {
  std::istringstream readme(
      ReadAllOf(std::string(SSI_SOURCE_DIR) + "/README.md"));
  std::string script = "set -e\n";
  for (std::string line; std::getline(readme, line);) {
    if (line.starts_with("$ ")) {
      script += line.substr(2) + "\n";
    }
  }
  return script;
}

TEST_CASE("the README's examples run as typed", "[hosts][sample]") {
  const Hosts hosts({"a", "b", "c"});
  const auto run = hosts.Run("a", ReadmeScript(), 300s);
  INFO(run.out << run.err);
  REQUIRE(Describe(run.status) == "exit 0");
  CHECK_THAT(run.out, Catch::Contains(" is on n2 "));
  CHECK_THAT(run.out, Catch::Contains("\nidentical\n"));
  CHECK_THAT(run.out, Catch::Contains("\nidentical again\n"));
  CHECK_THAT(run.out, Catch::Contains(hosts.Must(
                          "a", "cd ssi-example && sha256sum numbers")));
  CHECK_THAT(run.err, !Catch::Contains("runs at home"));
  hosts.Must("a", "cd ssi-example && zcat part.*.gz | cmp - numbers");
  CHECK(hosts.SsidOf("b") == 0);
}

}  // namespace
}  // namespace ssi::test
