// Tests ssid's messages for unusable options.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/child.h"

namespace ssi::test {
namespace {

using Catch::Contains;

// With a key and a runtime directory: only `options` can be wrong.
Output Ssid(const TemporaryDirectory& directory,
            std::vector<std::string> options) {
  Spawn spawn;
  spawn.environment = {{"SSI_RUNTIME_DIR", directory.path() + "/run"}};
  std::string key = directory.path() + "/key";
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssictl", "init", "--key", key};
  REQUIRE(Describe(RunToEnd(spawn).status) == "exit 0");
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssid", "--foreground", "--key",
                   key};
  spawn.command.insert(spawn.command.end(), options.begin(), options.end());
  return RunToEnd(spawn, std::chrono::seconds(5));
}

TEST_CASE("ssid does not take --join without a port", "[sample][errors]") {
  TemporaryDirectory directory;
  auto run =
      Ssid(directory, {"--listen", "127.0.0.1:0", "--join", "127.0.0.1"});
  CHECK(Describe(run.status) == "exit 2");
  CHECK_THAT(run.err, Contains("HOST:PORT"));
}

TEST_CASE("ssid does not take a file with a misspelt option",
          "[sample][errors]") {
  TemporaryDirectory directory;
  std::string file = directory.path() + "/ssid.conf";
  std::ofstream(file) << "listen=127.0.0.1:0\nno_guests=true\n";
  auto run = Ssid(directory, {"--config", file});
  CHECK(Describe(run.status) == "exit 2");
  CHECK_THAT(run.err, Contains("no_guests"));
}

TEST_CASE("an error in ssid's file names the line", "[sample][errors]") {
  const auto [line, why] = GENERATE(table<std::string, std::string>(
      {{"memory=1,5G", "--memory: 1,5G is not a size"},
       {"max_guests=3", "there is no option max_guests; write max-guests"},
       {"max-guests=few", "few"},
       {"name=my node", "\"my node\" is no name"},
       {"grace=1", "--grace"},
       {"[ssid]", "sections are not used"}}));
  TemporaryDirectory directory;
  const std::string file = directory.path() + "/ssid.conf";
  std::ofstream(file) << "# a comment\n\n" << line << "\nlisten=127.0.0.1:0\n";
  const auto run = Ssid(directory, {"--config", file});
  CHECK(Describe(run.status) == "exit 2");
  CHECK_THAT(run.err, Contains(file + ":3: ") && Contains(why));
}

TEST_CASE("a blank in ssid's file belongs to the value, except in a list",
          "[sample][errors]") {
  TemporaryDirectory directory;
  const std::string file = directory.path() + "/ssid.conf";
  const std::string log = directory.path() + "/no such/moves, all.json";
  std::ofstream(file) << "listen=127.0.0.1:0\ncpus=0 1\nmemory = 1.5 GB\n"
                      << "dfsa=/my data\nlog-moves = " << log << " # why\n";
  const auto run = Ssid(directory, {"--config", file});
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains(log + ":"));
}

TEST_CASE("on a kernel that is too old each program says so in one line",
          "[sample][errors]") {
  const std::string program = GENERATE("ssid", "ssirun", "ssictl", "ssimon");
  Spawn spawn;
  spawn.command = {std::string(SSI_SOURCE_DIR) + "/test/support/like-site",
                   "rhel7", std::string(SSI_BIN_DIR) + "/" + program, "nodes"};
  const auto run = RunToEnd(spawn);
  CHECK(Describe(run.status) == (program == "ssirun" ? "exit 125" : "exit 1"));
  CHECK_THAT(run.err,
             Catch::Matchers::Matches(
                 program + ": this kernel is too old.*: ssi needs RHEL 8.*\n"));
  spawn.command.back() = "--version";
  CHECK_THAT(
      RunToEnd(spawn).out,
      Catch::Matchers::Matches(program + " [0-9.]+ \\(commit \\S+\\)\n"));
}

TEST_CASE("ssid says what to do where its port is in use", "[sample][errors]") {
  UniqueFd other(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  REQUIRE(::bind(other.get(), generic, size) == 0);
  REQUIRE(::listen(other.get(), 1) == 0);
  REQUIRE(::getsockname(other.get(), generic, &size) == 0);
  const std::string port = std::to_string(ntohs(address.sin_port));
  TemporaryDirectory directory;
  auto run = Ssid(directory, {"--listen", "127.0.0.1:" + port});
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains("already in use") && Contains("--listen"));
}

}  // namespace
}  // namespace ssi::test
