// ssirun -S and -q: the lines of a file as jobs.
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// A directory with a file `jobs`, for an ssirun that finds no daemon.
struct Alone {
  explicit Alone(const std::string& lines) {
    std::ofstream(directory.path() + "/jobs") << lines;
  }
  [[nodiscard]] Output Run(std::vector<std::string> arguments,
                           const std::string& in = "/dev/null") const {
    Spawn spawn;
    spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun"};
    spawn.command.insert(spawn.command.end(), arguments.begin(),
                         arguments.end());
    spawn.directory = directory.path();
    spawn.in = in;
    spawn.environment["SSI_RUNTIME_DIR"] = directory.path() + "/run";
    spawn.environment["PATH"] =
        std::string(SSI_BIN_DIR) + ":" + std::getenv("PATH");
    return RunToEnd(spawn);
  }
  [[nodiscard]] std::string Contents(const std::string& name) const {
    return ReadAllOf(directory.path() + "/" + name);
  }
  TemporaryDirectory directory;
};

std::size_t CountOf(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string::npos;
       at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

TEST_CASE("failed lines are counted and kept, and can be run again",
          "[sample]") {
  Alone alone(
      "echo one\n"
      "# a comment\n"
      "\n"
      "echo no >&2; test -e repaired\n"
      "kill -9 $$\n"
      "printf last");
  auto first = alone.Run({"-S", "1", "jobs"});
  CHECK(Describe(first.status) == "exit 2");
  CHECK(first.out == "one\nlast");
  CHECK(CountOf(first.err, "no ssid runs on this node") == 1);
  CHECK(first.err.find("no\nssirun: exit 1: echo no >&2; test -e repaired\n") !=
        std::string::npos);
  CHECK(first.err.find("ssirun: signal 9: kill -9 $$\n") != std::string::npos);
  CHECK(alone.Contents("jobs.failed") ==
        "echo no >&2; test -e repaired\nkill -9 $$\n");

  std::ofstream(alone.directory.path() + "/repaired") << "";
  auto again = alone.Run({"-S4", "--failed", "still", "jobs.failed"});
  CHECK(Describe(again.status) == "exit 1");
  CHECK(alone.Contents("still") == "kill -9 $$\n");
}

TEST_CASE("jobs run concurrently and their output is not interleaved",
          "[sample]") {
  // Each pair needs the other one to end.
  Alone alone(
      "echo 1; echo >a; cat b; echo 2\n"
      "echo 3; cat a; echo >b; echo 4\n");
  REQUIRE(Describe(alone.Run({"--home", "mkfifo", "a", "b"}).status) ==
          "exit 0");
  auto run = alone.Run({"-S", "2", "-"}, alone.directory.path() + "/jobs");
  CHECK(Describe(run.status) == "exit 0");
  CHECK((run.out == "1\n\n2\n3\n\n4\n" || run.out == "3\n\n4\n1\n\n2\n"));
  CHECK(::access((alone.directory.path() + "/jobs.failed").c_str(), F_OK) != 0);
}

TEST_CASE("a job file may have CR line endings or a byte order mark",
          "[sample]") {
  for (const char* file :
       {"# mine\r\n\r\necho 1  \r\necho 2\r\n", "# mine\recho 1\recho 2",
        "\xEF\xBB\xBF"
        "echo 1\necho 2\n"}) {
    Alone alone(file);
    for (const char* from : {"jobs", "-"}) {
      auto run = alone.Run({"-S", "1", from}, alone.directory.path() + "/jobs");
      CHECK(Describe(run.status) == "exit 0");
      CHECK(run.out == "1\n2\n");
    }
  }
}

TEST_CASE("a file that is no text is refused before anything runs",
          "[sample]") {
  Alone alone("touch ran\n# two\rtouch ran\n");
  auto run = alone.Run({"-q", "jobs"});
  CHECK(Describe(run.status) == "exit 125");
  CHECK(run.err.find("ssirun: jobs: line 2 ") == 0);
  CHECK(CountOf(run.err, "\n") == 1);
  CHECK(::access((alone.directory.path() + "/ran").c_str(), F_OK) != 0);
}

TEST_CASE("a line can be longer than an argument, and is kept whole",
          "[sample]") {
  std::string words;
  for (int i = 0; i < 30'000; ++i) {
    words += " word-" + std::to_string(i);
  }
  // As a short one sees its shell: $0, no parameters, nothing more open.
  const std::string look =
      "; echo ${0##*/} $#; ls /proc/self/fd | wc -l; test -e ok";
  const std::string line = "printf '%s\\n'" + words + " | wc -l" + look;
  Alone alone(line + "\necho 30000" + look + "\n");
  auto run = alone.Run({"-S", "1", "jobs"});
  CHECK(Describe(run.status) == "exit 2");
  auto half = run.out.size() / 2;
  CHECK(run.out.substr(0, half) == run.out.substr(half));
  CHECK(run.out.find("30000\nbash 0\n") == 0);
  CHECK(run.err.size() < 3000);
  CHECK(alone.Contents("jobs.failed") == alone.Contents("jobs"));

  std::ofstream(alone.directory.path() + "/ok") << "";
  run = alone.Run({"-S", "1", "jobs.failed"});
  CHECK(Describe(run.status) == "exit 0");
}

TEST_CASE("no output is lost when there is no space to buffer it", "[sample]") {
  // More than the file of each may be long, which is what a full directory
  // says.
  Alone alone(
      "seq -f 'a %.0f' 30000; seq -f 'A %.0f' 30000 >&2\n"
      "seq -f 'b %.0f' 30000\n"
      "echo short\n");
  std::string want =
      "(for i in a b; do seq -f \"$i %.0f\" 30000; done; echo "
      "short) | sort >want; ";
  for (const char* how : {"ulimit -f 64", "export TMPDIR=/no/such/folder"}) {
    auto run = alone.Run(
        {"--home", "sh", "-c",
         want + "( (" + how +
             "; exec ssirun -S 3 jobs) 2>&1 >&3 | cat >err) 3>&1 | cat >out; "
             "sort out | cmp - want && uniq -w 1 out | wc -l; "
             "grep -c '^A' err"});
    INFO(how << run.err);
    // Each job's lines together, and the errors apart.
    CHECK(run.out == "3\n30000\n");
    CHECK(alone.Contents("err").find("jobs wait") != std::string::npos);
  }
}

TEST_CASE("a line is kept for a rerun when the output device is full",
          "[sample]") {
  Alone alone("echo 1\n");
  for (const char* to : {">/dev/full", "2>/dev/full"}) {
    auto run = alone.Run({"--home", "sh", "-c",
                          std::string("echo 'echo 1; echo 2 >&2' >jobs; "
                                      "exec ssirun -S 1 jobs ") +
                              to});
    INFO(to << run.err);
    CHECK(Describe(run.status) == "exit 125");
    CHECK(alone.Contents("jobs.failed") == "echo 1; echo 2 >&2\n");
  }
  // Closed, it is closed for the jobs: each says so itself.
  auto run = alone.Run(
      {"--home", "sh", "-c",
       "printf 'touch ran\necho 1\n' >jobs; exec ssirun -S 1 jobs >&-"});
  CHECK(Describe(run.status) == "exit 1");
  CHECK(alone.Contents("jobs.failed") == "echo 1\n");
}

TEST_CASE("jobs may have as many files open as the caller", "[sample]") {
  Alone alone("ulimit -Sn\nulimit -Sn\n");
  auto run = alone.Run(
      {"--home", "sh", "-c", "ulimit -Sn 64; exec ssirun --home -S 2 jobs"});
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == "64\n64\n");
}

TEST_CASE("a process that outlives its batch job can still print", "[sample]") {
  Alone alone(
      "{ cat one; echo late; : >printed; cat two; echo later; : >lives; } & :\n"
      "echo >one; until [ -e printed ]; do sleep .01; done; echo early\n");
  REQUIRE(Describe(alone.Run({"--home", "mkfifo", "one", "two"}).status) ==
          "exit 0");
  auto run = alone.Run({"--home", "-S", "1", "jobs"});
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == "early\n\nlate\n");
  // Also when nobody reads it any more.
  std::ofstream(alone.directory.path() + "/two") << "";
  CHECK(Eventually(
      [&] {
        return ::access((alone.directory.path() + "/lives").c_str(), F_OK) == 0;
      },
      10s));
}

TEST_CASE("lines run in bash, and each owns its background processes",
          "[sample]") {
  Alone alone(
      "[[ abc == a* ]] && echo {1..3} &>braces\n"
      "{ until [ -e braces ]; do sleep .01; done; echo late; exit 3; } &\n"
      "false & echo first & wait; echo last # and & so on\n"
      "echo not this '&' \\&\n");
  auto run = alone.Run({"--home", "-S", "4", "jobs"});
  CHECK(Describe(run.status) == "exit 1");
  CHECK(alone.Contents("braces") == "1 2 3\n");
  CHECK(CountOf(run.out, "late\n") == 1);
  CHECK(CountOf(run.out, "first\nlast\n") == 1);
  CHECK(CountOf(run.out, "not this & &\n") == 1);
  CHECK(run.err.find("ssirun: exit 3: { until") != std::string::npos);
}

TEST_CASE("a line interrupted by a signal is kept whatever its status",
          "[sample]") {
  // The second one is of a shell that ends before what it has started.
  const std::string lines =
      "trap 'exit 0' TERM; : >one; while :; do sleep .01; done\n"
      "sh -c 'trap \"sleep .3; : >saved; exit\" TERM; : >two; "
      "while :; do sleep .01; done'; echo no\n"
      "echo not begun\n";
  Alone alone(lines);
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun", "--home", "-S", "2",
                   "jobs"};
  spawn.directory = alone.directory.path();
  spawn.err = alone.directory.path() + "/err";
  Child batch(spawn);
  auto exists = [&alone](const char* name) {
    return ::access((alone.directory.path() + "/" + name).c_str(), F_OK) == 0;
  };
  REQUIRE(Eventually([&] { return exists("one") && exists("two"); }, 20s));
  batch.Kill(SIGUSR1);  // the warning before the time limit
  batch.Kill(SIGUSR2);
  // timeout(1) sends it to its child, and to the group: no second request.
  batch.Kill(SIGTERM);
  batch.Kill(SIGTERM);
  CHECK(Describe(batch.Wait(20s)) == "signal 15");
  CHECK(exists("saved"));
  CHECK(alone.Contents("jobs.failed") == lines);
  CHECK(alone.Contents("err").find("exit 0 when asked to terminate: trap") !=
        std::string::npos);
}

TEST_CASE("the same file is not run twice at once", "[sample]") {
  Alone alone("echo mine >>out; cat go; exit 3\n");
  REQUIRE(Describe(alone.Run({"--home", "mkfifo", "go"}).status) == "exit 0");
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun", "--home", "-S", "1",
                   "jobs"};
  spawn.directory = alone.directory.path();
  Child first(spawn);
  REQUIRE(Eventually([&] { return !alone.Contents("out").empty(); }, 20s));
  auto second = alone.Run({"--home", "-q", "jobs"});
  CHECK(Describe(second.status) == "exit 125");
  CHECK(second.err.find(
            "jobs.failed: these lines are already running under process ") !=
        std::string::npos);
  std::ofstream(alone.directory.path() + "/go") << "";
  CHECK(Describe(first.Wait(20s)) == "exit 1");
  CHECK(alone.Contents("out") == "mine\n");
  CHECK(alone.Contents("jobs.failed") == alone.Contents("jobs"));
}

TEST_CASE("an invalid batch is refused", "[sample]") {
  Alone alone("true\n");
  const std::vector<std::vector<std::string>> refused = {
      {"-S", "0", "jobs"},
      {"-S", "two", "jobs"},
      {"-S", "2", "no-such-file"},
      {"-S", "2", "."},
      {"-S", "2", "jobs", "more"},
      {"-S", "2", "--stats", "s", "jobs"},
      {"-S", "2", "--failed", "jobs", "jobs"},
      {"--failed", "f", "true"},
      {"-q", "--on", "n2", "jobs"},
  };
  for (const auto& arguments : refused) {
    auto run = alone.Run(arguments);
    INFO(run.err);
    CHECK(Describe(run.status) == "exit 125");
    CHECK(run.err.find("ssirun: ") == 0);
    CHECK(run.out == "");
  }
  CHECK(alone.Contents("jobs") == "true\n");
}

TEST_CASE(
    "ssirun -q fills the cluster, and a signal ends it without losing lines",
    "[sample]") {
  Cluster cluster(2, {"--balance"});
  // One more than there are CPUs.
  std::string lines;
  for (std::size_t i = 0; i <= Cluster::AllCpus().size(); ++i) {
    lines += "exec mawk 'BEGIN {for (;;) i += " + std::to_string(i) + "}'\n";
  }
  std::ofstream(cluster.directory() + "/jobs") << lines;
  auto spawn =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "-q", "jobs"});
  spawn.err = cluster.directory() + "/err";
  Child batch(spawn);
  {
    Witness there(cluster, "n2");
    CHECK(Eventually([&] { return there.AwaySeconds() > 0.1; }, 20s));
  }
  batch.Kill(SIGTERM);
  CHECK(Describe(batch.Wait(20s)) == "signal 15");
  CHECK(ReadAllOf(spawn.err).find(" 1 not run") != std::string::npos);
  std::string failed = ReadAllOf(cluster.directory() + "/jobs.failed");
  CHECK(failed.size() == lines.size());
  CHECK(CountOf(failed, "mawk") == CountOf(lines, "mawk"));
  CHECK(cluster.WaitForBodies("n2", 0));
}

}  // namespace
}  // namespace ssi::test
