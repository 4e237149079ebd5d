// The commands of MOSIX and openMosix as people type them, and what they
// become.
#include "compat/mosix.h"

#include <sstream>

#include <catch2/catch.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace ssi::compat {
namespace {

const Nodes& ThreeNodes() {
  static const Nodes nodes({{"n2", "192.0.2.2:7421", true},
                            {"n3", "192.0.2.3:7421", false},
                            {"n1", "192.0.2.1:7421", true}});
  return nodes;
}

std::vector<std::string> WordsOf(const std::string& text) {
  std::istringstream stream(text);
  return {std::istream_iterator<std::string>(stream), {}};
}

std::string Shown(const Result<Command>& command) {
  return command ? fmt::format("{}", fmt::join(*command, " "))
                 : "error: " + command.error().message;
}

std::string Mosrun(const std::string& line) {
  return Shown(FromMosrun(WordsOf(line), ThreeNodes(), 4));
}

std::string Migrate(const std::string& line) {
  return Shown(FromMigrate(WordsOf(line), ThreeNodes()));
}

TEST_CASE("mosrun's node selection options") {
  CHECK(Mosrun("make -j4") == "ssirun make -j4");
  CHECK(Mosrun("-rn1 make") == "ssirun --on n1 make");
  CHECK(Mosrun("-r n1 make") == "ssirun --on n1 make");
  CHECK(Mosrun("-1 make") == "ssirun --on n1 make");
  CHECK(Mosrun("-192.0.2.1 make") == "ssirun --on n1 make");
  CHECK(Mosrun("-h make") == "ssirun --home make");
  CHECK(Mosrun("-b -m500 make") == "ssirun --best --mem 500M make");
  // One of them at random: 4 is the first of two.
  CHECK(Mosrun("-j1-2 make") == "ssirun --on n1 make");
  CHECK(Mosrun("-j2,3 make") == "ssirun --on n2 make");
  CHECK(Mosrun("-L make") == "ssirun --near n2 make");
  CHECK(Mosrun("-L -r n1 make") == "ssirun --on n1 --near n1 make");
  CHECK(Mosrun("-3 make") == "ssirun --on n3 make");
  CHECK(Mosrun("-F -3 make") == "ssirun make");
}

TEST_CASE("mosrun's other options") {
  CHECK(Mosrun("-e -w -G make") == "ssirun make");
  CHECK(Mosrun("-c -t 30 -d 500 make") == "ssirun --cpu-bound make");
  CHECK(Mosrun("-i make") == "ssirun --io-bound make");
  CHECK(Mosrun("-S8 jobs,failed") == "ssirun -S 8 --failed failed jobs");
  CHECK(Mosrun("-S8 jobs") == "ssirun -S 8 jobs");
  CHECK(Mosrun("-C/save -A30 -N2 ./simulate") ==
        "ssirun --checkpoint /save --every 30m --keep 2 ./simulate");
  CHECK(Mosrun("-R/save") == "ssirun --restart /save");
  CHECK(Mosrun("-- -strange") == "ssirun -- -strange");
  CHECK(Mosrun("--version") == "ssirun --version");
}

TEST_CASE("an option without a counterpart is not silently ignored") {
  CHECK(Mosrun("-E make").starts_with("error: mosrun's -E has no counterpart"));
  CHECK(Mosrun("-r n9 make") == "error: no node n9 (see ssictl nodes)");
  CHECK(Mosrun("-9 make") == "error: no node 9 (see ssictl nodes)");
  CHECK(Mosrun("-j2-1 make").starts_with("error: 2-1 is not a list of nodes"));
  CHECK(Migrate("12 n9") == "error: no node n9 (see ssictl nodes)");
  CHECK(Migrate("12").starts_with("error: usage: migrate PID"));
}

TEST_CASE("migrate and mosctl") {
  CHECK(Migrate("12 1") == "ssictl migrate 12 n1");
  CHECK(Migrate("12 home") == "ssictl home 12");
  CHECK(Migrate("12 balance") == "ssictl unlock 12");
  CHECK(Migrate("12 freeze") == "ssictl kill -s STOP 12");
  CHECK(FromMosctl("block") == Command{"ssictl", "block"});
  CHECK(FromMosctl("-stay") == Command{"ssictl", "nostay"});
  CHECK(FromMosctl("nolstay") == Command{"ssictl", "nolstay"});
  CHECK_FALSE(FromMosctl("getload"));
}

}  // namespace
}  // namespace ssi::compat
