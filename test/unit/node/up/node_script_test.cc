// Runs the node setup script in real shells, with a fake ssid.
#include "node/up/node_script.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <catch2/catch.hpp>

#include "node/up/daemon_options.h"
#include "node/up/programs.h"
#include "node/up/replace_ssid.h"
#include "proto/key_line.h"
#include "support/child.h"

namespace ssi::up {
namespace {

namespace fs = std::filesystem;
using Task = NodeScript::Task;

const std::string kKey(64, 'a');

// In place of a parcel: it tells what it was called with, and whether the key
// is where others can read it.
constexpr const char* kStandIn = R"(#!/bin/sh
case "$2" in
  unpack) cp "$3/ssictl" "$3/ssid" && mv "$3" "$4" ;;
  start)
    read -r key
    env | grep -c aaaaaaaa
    tr '\0' ' ' </proc/$PPID/cmdline | grep -c aaaaaaaa
    shift 2
    echo "$key $*" ;;
  end) shift 2; echo "end $*" ;;
esac
)";

// A machine to be: directories, and a shell that runs the script.
class Machine {
 public:
  explicit Machine(std::string shell) : shell_(std::move(shell)) {}

  // `before` runs in the shell that starts it.
  [[nodiscard]] test::Spawn SpawnOf(const NodeScript& script,
                                    const std::string& in,
                                    const std::string& before = ":") const {
    std::ofstream(path("in"), std::ios::binary) << in;
    test::Spawn spawn;
    spawn.command = {"sh", "-c", before + "; exec " + shell_ + " -c \"$0\"",
                     ScriptText(script)};
    spawn.in = path("in");
    // An exported variable of the name that the script uses for the key.
    spawn.environment = {{"HOME", path("home")},
                         {"XDG_CACHE_HOME", path("cache")},
                         {"SSI_RUNTIME_DIR", path("run")},
                         {"LC_ALL", "C"},
                         {"ssi_key", "x"},
                         {"SSH_CONNECTION", "10.0.0.1 4 10.0.0.2 22"}};
    return spawn;
  }

  // Its output, line by line.
  std::vector<std::string> Run(const NodeScript& script, const std::string& in,
                               const std::string& before = ":") {
    auto spawn = SpawnOf(script, in, before);
    auto run = test::RunToEnd(spawn);
    INFO(run.err);
    std::vector<std::string> lines;
    std::istringstream text(run.out);
    for (std::string line; std::getline(text, line);) {
      lines.push_back(line);
    }
    return lines;
  }

  [[nodiscard]] std::string path(const std::string& name) const {
    return directory_.path() + "/" + name;
  }
  // What is in the cache.
  [[nodiscard]] std::vector<std::string> Cached() const {
    std::vector<std::string> names;
    std::error_code none;
    for (const auto& entry :
         fs::directory_iterator(path("cache/ssi/programs"), none)) {
      names.push_back(entry.path().filename());
    }
    return names;
  }

 private:
  test::TemporaryDirectory directory_;
  std::string shell_;
};

std::vector<std::string> Shells() {
  std::vector<std::string> shells;
  for (const std::string shell : {"sh", "dash", "bash", "busybox sh"}) {
    const std::string program = shell.substr(0, shell.find(' '));
    if (std::system(("command -v " + program + " >/dev/null").c_str()) == 0) {
      shells.push_back(shell);
    }
  }
  return shells;
}

std::optional<NodeLine> LineOf(const std::vector<std::string>& lines,
                               std::size_t at) {
  return at < lines.size() ? ParseNodeLine(lines[at]) : std::nullopt;
}

TEST_CASE("the script brings programs and key, once", "[up]") {
  for (const auto& shell : Shells()) {
    INFO(shell);
    Machine machine(shell);
    const NodeScript start{Task::kStart, "abc"};
    const std::string line = kKey + " --home a -- --name b\n";
    auto lines = machine.Run(start, line + kStandIn);
    auto hello = LineOf(lines, 0);
    REQUIRE(hello);
    CHECK(hello->word == NodeLine::Word::kHello);
    REQUIRE(hello->rest.size() == 6);
    CHECK(hello->rest[0] == "missing");
    CHECK(hello->rest[2] == "10.0.0.1");
    const std::vector<std::string> told = {"0", "0",
                                           kKey + " --home a -- --name b"};
    CHECK(std::vector(lines.begin() + 1, lines.end()) == told);
    CHECK(machine.Cached() == std::vector<std::string>{"abc"});

    lines = machine.Run(start, line);
    hello = LineOf(lines, 0);
    REQUIRE(hello);
    CHECK(hello->rest[0] == "ready");
    CHECK(std::vector(lines.begin() + 1, lines.end()) == told);

    lines = machine.Run({Task::kEnd, "abc"}, "- --limit 1\n");
    CHECK(lines.back() == "end --limit 1");

    lines = machine.Run({Task::kPurge, ""}, "");
    REQUIRE(LineOf(lines, 0));
    CHECK(LineOf(lines, 0)->word == NodeLine::Word::kEnded);
    CHECK(machine.Cached().empty());
  }
}

TEST_CASE("programs that are installed are used if they are the same", "[up]") {
  Machine machine("sh");
  fs::create_directories(machine.path("bin"));
  auto install = [&](const std::string& version) {
    const std::string path = machine.path("bin/ssictl");
    std::ofstream(path) << "#!/bin/sh\n[ \"$2\" = version ] && echo '"
                        << version << "' && exit\necho \"installed $*\"\n";
    fs::permissions(path, fs::perms::owner_all);
  };
  const std::string with_it =
      "PATH=\"" + machine.path("bin") + ":$PATH\"; export PATH";
  install("another");
  auto lines =
      machine.Run({Task::kStart, "abc"}, kKey + "\n" + kStandIn, with_it);
  CHECK(LineOf(lines, 0)->rest[0] == "missing");
  CHECK(machine.Cached() == std::vector<std::string>{"abc"});

  fs::remove_all(machine.path("cache"));
  install(ProgramsVersion());
  lines = machine.Run({Task::kStart, "abc"}, kKey + "\n", with_it);
  CHECK(LineOf(lines, 0)->rest[0] == "ready");
  CHECK(lines.back() == "installed node start");
  CHECK(machine.Cached().empty());
}

TEST_CASE("the script says what is wrong with a machine, and leaves nothing",
          "[up]") {
  struct Fault {
    const char* kind;
    std::string before;
    std::string sent;
  };
  const std::string large(1 << 20, 'x');
  for (const auto& shell : Shells()) {
    Machine machine(shell);
    std::ofstream(machine.path("file")) << "no folder";
    for (const auto& [kind, before, sent] :
         {Fault{"write", "ulimit -f 100", large},
          {"run", ":", "no program\n"},
          {"folder", "XDG_CACHE_HOME=" + machine.path("file"), large},
          {"machine", "uname() { :; }; PATH=" + machine.path("odd") + ":$PATH",
           large}}) {
      INFO(shell << ": " << kind);
      fs::create_directories(machine.path("odd"));
      std::ofstream(machine.path("odd/uname")) << "#!/bin/sh\necho odd\n";
      fs::permissions(machine.path("odd/uname"), fs::perms::owner_all);
      auto lines =
          machine.Run({Task::kStart, "abc"}, kKey + "\n" + sent, before);
      REQUIRE_FALSE(lines.empty());
      auto last = ParseNodeLine(lines.back());
      REQUIRE(last);
      CHECK(last->word == NodeLine::Word::kFailed);
      CHECK(last->rest[0] == kind);
      CHECK(machine.Cached().empty());
    }
  }
}

TEST_CASE("in the foreground the script becomes ssid", "[up]") {
  Machine machine("sh");
  auto programs = Programs::In(SSI_BIN_DIR);
  REQUIRE(programs);
  auto key = proto::Key::Random();
  REQUIRE(key);
  // As srun does it: what all machines get comes without being asked for.
  auto installed =
      test::RunToEnd(machine.SpawnOf({Task::kInstall, programs->name()},
                                     FirstLine({}) + **programs->Archive()));
  CHECK(installed.out.find(" ended") != std::string::npos);
  auto spawn = machine.SpawnOf(
      {Task::kStartForeground, programs->name()},
      FirstLine({"--", "--name", "x", "--listen", "127.0.0.1:0"}) +
          proto::KeyLine(*key));
  spawn.out = machine.path("out");
  spawn.err = machine.path("err");
  test::Child script(spawn);
  auto is_up = [&] {
    return test::ReadAllOf(spawn.out).find(" up x ") != std::string::npos;
  };
  CHECK(test::Eventually(is_up, std::chrono::seconds(20)));
  INFO(test::ReadAllOf(spawn.out) << test::ReadAllOf(spawn.err));
  // Some batch systems send their signals only to what they have started.
  CHECK(test::NameOf(script.pid()) == "ssid");
  script.Kill(SIGTERM);
  CHECK(script.Wait(std::chrono::seconds(20)));
  const std::string log = test::ReadAllOf(spawn.err);
  CHECK(log.find("left the cluster") != std::string::npos);
}

TEST_CASE("the command has no characters that a login shell would interpret",
          "[up]") {
  for (Task task : {Task::kStart, Task::kStartForeground, Task::kInstall,
                    Task::kEnd, Task::kPurge}) {
    const std::string text = ScriptText({task, "abc"});
    CHECK(text.find_first_of("'!\\\n") == std::string::npos);
  }
}

TEST_CASE("the lines of the script are found among others", "[up]") {
  CHECK_FALSE(ParseNodeLine("Welcome to b"));
  CHECK_FALSE(ParseNodeLine("ssi-node b dances"));
  CHECK_FALSE(ParseNodeLine("ssi-node "));
  auto line = ParseNodeLine("mail: 3 ssi-node b failed run a\x1b[31m b\r");
  REQUIRE(line);
  CHECK(line->host == "b");
  CHECK(line->Rest(1) == "a [31m b");
  CHECK(FormatNodeLine({NodeLine::Word::kUp, "b", {"x", "y"}}) ==
        "ssi-node b up x y");
}

TEST_CASE("options for ssid are taken with and without dashes") {
  CHECK(DaemonArguments("--join login1:7421 --accept-jobs adopt owner=share") ==
        std::vector<std::string>{"--join", "login1:7421", "--accept-jobs",
                                 "--adopt", "--owner=share"});
}

TEST_CASE("a quoted value keeps its blanks on the way to ssid") {
  const auto arguments = DaemonArguments("dfsa='/my data/100%' --name \"a b\"");
  CHECK(arguments ==
        std::vector<std::string>{"--dfsa=/my data/100%", "--name", "a b"});
  CHECK(FirstLine(arguments) == "- --dfsa=/my%20data/100%25 --name a%20b\n");
  for (const std::string text : {"/my data/100%", "%20", "%", "\t%2"}) {
    CHECK(DecodeWord(EncodeWord(text)) == text);
  }
  CHECK(DecodeWord("/stored%41by%0.1") == "/stored%41by%0.1");
}

TEST_CASE("only options that concern the cluster reach the local node") {
  CHECK(
      ClusterWideOptions(DaemonArguments(
          "cpus=0 --dfsa /srv no-guests --memory 4G grace=9 no-accept-jobs")) ==
      std::vector<std::string>{"--dfsa", "/srv", "--grace=9",
                               "--no-accept-jobs"});
}

TEST_CASE("an ssid is not outdated by the login through which it was started") {
  const auto running = DaemonArguments(
      "--key - --name b --listen 0.0.0.0:0 --join 10.0.0.1:4 --owner share");
  CHECK(AreSameOptions(
      running, DaemonArguments("--name c --listen [::]:0 --owner share")));
  CHECK_FALSE(AreSameOptions(
      running, DaemonArguments("--listen 0.0.0.0:7421 --owner share")));
  CHECK_FALSE(AreSameOptions(
      running, DaemonArguments("--listen 0.0.0.0:0 --owner leave")));
}

}  // namespace
}  // namespace ssi::up
