// Tests the visible behaviour of a job in its own namespaces (`--checkpoint`).
// Each command runs natively first, for comparison.
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/signals/terminal.h"
#include "support/child.h"
#include "support/criu.h"
#include "support/search_path.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 30s;

// Runs `command` in its own namespaces, or natively.
Spawn Command(std::vector<std::string> command, bool in_space,
              const TemporaryDirectory& directory) {
  Spawn spawn;
  if (in_space) {
    command.insert(command.begin(),
                   {std::string(SSI_BIN_DIR) + "/ssirun", "--checkpoint",
                    directory.path() + "/checkpoints"});
  }
  spawn.command = std::move(command);
  // No daemon: it runs at home.
  spawn.environment = {{"SSI_CRIU", CriuOrSkip()},
                       {"SSI_RUNTIME_DIR", directory.path() + "/run"},
                       {"SSI_CONTROL", directory.path() + "/none"}};
  spawn.directory = directory.path();
  return spawn;
}

// The lines about the missing daemon are ssirun's own.
std::string WithoutOurs(const std::string& text) {
  std::istringstream lines(text);
  std::string rest;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("ssirun: ")) {
      rest += line + "\n";
    }
  }
  return rest;
}

TEST_CASE("a namespaced job has its native output and exit status", "[space]") {
  TemporaryDirectory directory;
  for (const char* script :
       {"echo out; echo err >&2; exit 37", "kill -TERM $$", "kill -INT $$",
        "cat; pwd; id -u", "seq 200000 | sort -R | sort -n | md5sum",
        "for i in 1 2 3; do echo $i; echo e$i >&2; done",
        "exec >&-; exec 2>&-; exit 4"}) {
    INFO(script);
    Output native = RunToEnd(Command({"sh", "-c", script}, false, directory));
    Output ours = RunToEnd(Command({"sh", "-c", script}, true, directory));
    CHECK(Describe(ours.status) == Describe(native.status));
    CHECK(ours.out == native.out);
    CHECK(WithoutOurs(ours.err) == native.err);
  }
  auto missing = RunToEnd(Command({"/no/such/program"}, true, directory));
  CHECK(Describe(missing.status) == "exit 127");
}

TEST_CASE("all of standard input reaches a namespaced job", "[space]") {
  TemporaryDirectory directory;
  const std::string input = directory.path() + "/input";
  Output made = RunToEnd(
      Command({"sh", "-c", "seq 1000000 > " + input}, false, directory));
  for (bool in_space : {false, true}) {
    Spawn sum = Command({"md5sum"}, in_space, directory);
    sum.in = input;
    CHECK(RunToEnd(sum).out ==
          RunToEnd(Command({"sh", "-c", "md5sum <" + input}, false, directory))
              .out);
  }
}

TEST_CASE("nothing of the output is lost where it is read slowly", "[space]") {
  TemporaryDirectory directory;
  std::string ours = std::string(SSI_BIN_DIR) + "/ssirun --checkpoint " +
                     directory.path() + "/checkpoints";
  Output counted = RunToEnd(
      Command({"bash", "-c",
               ours + " seq 300000 | (read first; sleep 0.5; wc -l); echo "
                      "${PIPESTATUS[*]}"},
              false, directory));
  CHECK(counted.out == "299999\n0 0\n");
}

TEST_CASE("a writer notices that its pipe has no reader", "[space]") {
  TemporaryDirectory directory;
  std::string ours = std::string(SSI_BIN_DIR) + "/ssirun --checkpoint " +
                     directory.path() + "/checkpoints";
  Output counted = RunToEnd(
      Command({"bash", "-c", ours + " yes | head -1; echo ${PIPESTATUS[*]}"},
              false, directory));
  CHECK(counted.out == "y\n141 0\n");
}

TEST_CASE("an output error is reported and fails the job", "[space]") {
  TemporaryDirectory directory;
  Spawn full = Command({"sh", "-c", "echo lost"}, true, directory);
  full.out = "/dev/full";
  full.err = directory.path() + "/err";
  Child child(full);
  CHECK(Describe(child.Wait(kLimit)) == "exit 125");
  CHECK_THAT(ReadAllOf(full.err), Catch::Contains("No space left on device"));
}

TEST_CASE("a namespaced job has a temporary directory and /tmp", "[space]") {
  TemporaryDirectory directory;
  Output run = RunToEnd(Command(
      {"sh", "-c",
       "mktemp; stat -c %a $TMPDIR; ls -id /tmp; echo $TMPDIR; : > kept"},
      true, directory));
  std::istringstream lines(run.out);
  std::string file;
  std::string mode;
  std::string inode;
  std::string path;
  std::getline(lines, file);
  std::getline(lines, mode);
  std::getline(lines, inode);
  std::getline(lines, path);
  CHECK(file.starts_with(path + "/"));
  CHECK(mode == "700");
  CHECK(inode + "\n" ==
        RunToEnd(Command({"ls", "-id", "/tmp"}, false, directory)).out);
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK(std::filesystem::exists(directory.path() + "/kept"));
}

TEST_CASE("signals for ssirun reach a namespaced job", "[space]") {
  TemporaryDirectory directory;
  Spawn spawn = Command(
      {"sh", "-c",
       "trap 'echo usr1' USR1; trap 'echo term; exit 5' TERM; echo ready; "
       "while :; do sleep 0.05; done"},
      true, directory);
  spawn.out = directory.path() + "/out";
  Child child(spawn);
  auto says = [&](const std::string& text) {
    return Eventually([&] { return ReadAllOf(spawn.out) == text; }, kLimit);
  };
  REQUIRE(says("ready\n"));
  child.Kill(SIGUSR1);
  CHECK(says("ready\nusr1\n"));
  // It stops when its job does, and goes on with it.
  child.Kill(SIGTSTP);
  CHECK(Eventually([&] { return StateOf(child.pid()) == 'T'; }, kLimit));
  child.Kill(SIGCONT);
  CHECK(Eventually([&] { return StateOf(child.pid()) == 'S'; }, kLimit));
  child.Kill(SIGTERM);
  CHECK(Describe(child.Wait(kLimit)) == "exit 5");
  CHECK(ReadAllOf(spawn.out) == "ready\nusr1\nterm\n");
}

TEST_CASE("all of a namespaced job dies with ssirun", "[space]") {
  TemporaryDirectory directory;
  Child child(
      Command({"sh", "-c", "sleep 1000 & sleep 1000"}, true, directory));
  std::vector<pid_t> all;
  auto sleeps = [&] {
    all = DescendantsOf(child.pid());
    return std::count_if(all.begin(), all.end(),
                         [](pid_t pid) { return NameOf(pid) == "sleep"; }) == 2;
  };
  REQUIRE(Eventually(sleeps, kLimit));
  child.Kill(SIGKILL);
  CHECK(Describe(child.Wait(kLimit)) == "signal 9");
  for (pid_t pid : all) {
    INFO(pid << " " << NameOf(pid));
    CHECK(Eventually([pid] { return StateOf(pid) == '-'; }, kLimit));
  }
}

TEST_CASE("processes that outlive CMD continue in its namespaces", "[space]") {
  TemporaryDirectory directory;
  Output run = RunToEnd(
      Command({"sh", "-c",
               "(while [ ! -e go ]; do sleep 0.05; done; : > done) & exit 3"},
              true, directory));
  CHECK(Describe(run.status) == "exit 3");
  CHECK_FALSE(std::filesystem::exists(directory.path() + "/done"));
  std::ofstream(directory.path() + "/go") << "\n";
  CHECK(Eventually(
      [&] { return std::filesystem::exists(directory.path() + "/done"); },
      kLimit));
}

// ---- on a terminal ----------------------------------------------------------

class Shell {
 public:
  Shell()
      : terminal_({"/bin/bash", "--norc", "--noprofile", "--noediting", "-i"},
                  {{"TERM", "dumb"},
                   {"HOME", directory_.path()},
                   {"HISTFILE", directory_.path() + "/history"},
                   {"LC_ALL", "C"},
                   {"SSI_CRIU", CriuOrSkip()},
                   {"SSI_RUNTIME_DIR", directory_.path() + "/run"},
                   {"PATH", PathStartingWith(SSI_BIN_DIR)}},
                  directory_.path()) {
    Line("PS1='ready> '; run='ssirun --checkpoint checkpoints'; echo be''gun");
    Sees("begun\r\n");
    Sees("ready> ");
  }
  void Line(const std::string& line) { terminal_.Type(line + "\n"); }
  // Starts cat in its own namespaces. It reads all further input.
  void RunCat() {
    Line("$run sh -c 'echo re\"\"ady; exec cat'");
    Sees("\nready\r\n");
  }
  void Keys(const std::string& keys) { terminal_.Type(keys); }
  void Sees(const std::string& text) {
    bool seen = terminal_.Await(text);
    INFO("waited for: " << text << "\non the terminal:\n"
                        << terminal_.printed());
    REQUIRE(seen);
  }
  void Echoes(const std::string& word) {
    Line(word);
    Sees(word + "\r\n");  // the terminal's echo
    Sees(word + "\r\n");  // cat
  }
  void StatusIs(const std::string& status) {
    Sees("ready> ");
    Line("echo \"[$?]\"");
    Sees("[" + status + "]\r\n");
    Sees("ready> ");
  }
  Terminal& terminal() { return terminal_; }

 private:
  TemporaryDirectory directory_;
  Terminal terminal_;
};

constexpr const char* kInterrupt = "\x03";
constexpr const char* kEndOfFile = "\x04";
constexpr const char* kSuspend = "\x1a";

TEST_CASE("terminal control keys work for a namespaced job", "[space]") {
  Shell shell;
  shell.Line("stty -g > before");
  shell.Sees("ready> ");
  shell.RunCat();
  shell.Echoes("one");
  shell.Keys(kInterrupt);
  shell.StatusIs("130");
  shell.RunCat();
  shell.Echoes("two");
  shell.Keys(kSuspend);
  shell.Sees("Stopped");
  shell.StatusIs("148");
  shell.Line("stty -g | cmp - before && echo sa''me");
  shell.Sees("same\r\n");
  shell.Sees("ready> ");
  shell.Line("fg");
  shell.Sees("exec cat'\r\n");
  shell.Echoes("three");
  shell.Keys(kEndOfFile);
  shell.StatusIs("0");
  shell.Line("stty -g | cmp - before && echo sa''me");
  shell.Sees("same\r\n");
}

TEST_CASE("a namespaced job sees a terminal and its size", "[space]") {
  Shell shell;
  shell.Line(
      "$run bash -c 'trap \"stty size; new=1\" WINCH; test -t 0 -a -t 1 -a -t "
      "2 && "
      "stty size </dev/tty; until [ \"$new\" ]; do sleep 0.05; done'");
  shell.Sees("24 80\r\n");
  shell.terminal().Resize(30, 100);
  shell.Sees("30 100\r\n");
  shell.StatusIs("0");
}

TEST_CASE("bytes from a file are never treated as terminal control keys",
          "[space]") {
  Shell shell;
  shell.Line("printf 'one\\003\\032two\\n' | $run tr '\\003\\032' '<>'");
  shell.Sees("one<>two\r\n");
  shell.StatusIs("0");
}

TEST_CASE("a pipeline with a namespaced job is interrupted as a whole",
          "[space]") {
  Shell shell;
  // Not by a shell: dash loses an interrupt that comes as it starts a program.
  shell.Line("$run cat | cat");
  shell.Echoes("begun");
  shell.Keys(kInterrupt);
  shell.StatusIs("130");
}

}  // namespace
}  // namespace ssi::test
