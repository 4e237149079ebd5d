// Tests that a remote whole job keeps the user's terminal, pipes and signals.
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/signals/terminal.h"
#include "cluster/whole/whole_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 30s;
constexpr const char* kInterrupt = "\x03";
constexpr const char* kEndOfFile = "\x04";

void See(Terminal& terminal, const std::string& text) {
  const bool seen = terminal.Await(text);
  INFO("waited for: " << text << "\non the terminal:\n" << terminal.printed());
  REQUIRE(seen);
}

void Move(const SharedCluster& cluster, pid_t job, const std::string& node) {
  Output moved = cluster->Ssictl({"migrate", std::to_string(job), node});
  INFO(moved.out << moved.err);
  REQUIRE(Describe(moved.status) == "exit 0");
}

TEST_CASE("a whole job keeps its terminal when it migrates", "[sample]") {
  const std::string criu = CriuOrSkip();
  const SharedCluster cluster(2);
  auto environment = cluster->environment();
  environment["SSI_CRIU"] = criu;  // HOME is another one there
  // A shell between the terminal and the job, as people have it.
  const std::string script =
      "trap 'echo inter''rupted' INT; echo be''gun; "
      "while :; do read -r line || { test $? -gt 128 && continue; break; }; "
      "n=$((n + line)); echo \"sum $n\"; done; "
      "stty size </dev/tty; echo e''nd $n; exit 6";
  Terminal terminal({std::string(SSI_BIN_DIR) + "/ssirun", "--engine", "criu",
                     "bash", "-c", script},
                    environment, cluster.directory());
  See(terminal, "begun\r\n");
  terminal.Type("1\n");
  See(terminal, "sum 1\r\n");
  Move(cluster, terminal.pid(), "n2");
  terminal.Type("10\n");
  See(terminal, "sum 11\r\n");
  // bash looks for signals before it waits for a line, and not between.
  CHECK(Eventually(
      [&] {
        terminal.Type(kInterrupt);
        return terminal.Await("interrupted", 1s);
      },
      kLimit));
  terminal.Resize(30, 100);
  Move(cluster, terminal.pid(), "n1");
  terminal.Type("100\n");
  See(terminal, "sum 111\r\n");
  Move(cluster, terminal.pid(), "n2");
  terminal.Type("1000\n");
  See(terminal, "sum 1111\r\n");
  terminal.Type(kEndOfFile);
  See(terminal, "30 100\r\n");
  See(terminal, "end 1111\r\n");
  CHECK(Describe(terminal.Wait(kLimit)) == "exit 6");
}

// What goes through a pipe while the job moves there and back is neither lost
// nor there twice, and it sees the end of its input.
TEST_CASE("whole-job migration loses no input or output", "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  Spawn spawn = cluster->Ours(
      {"bash", "-c",
       "seq 3000000 | { \"$0\" --engine criu perl -pe "
       "'$_ *= 2; $_ .= \"\\n\"' & echo $! >job; wait $!; echo $? >status; } "
       "| md5sum >sum; seq 2 2 6000000 | md5sum >right",
       ssirun});
  spawn.directory = cluster.directory();
  spawn.err = cluster.directory() + "/err";
  Child shell(spawn);
  const std::string name = cluster.directory() + "/job";
  REQUIRE(Eventually([&] { return !ReadAllOf(name).empty(); }, kLimit));
  const std::string job = std::to_string(std::stoi(ReadAllOf(name)));
  for (const char* node : {"n2", "n1", "n2"}) {
    Output moved = cluster->Ssictl({"migrate", job, node});
    INFO(moved.out << moved.err);
    // A machine may be so fast that it has ended.
    const bool ended =
        moved.err.find("has ended") != std::string::npos ||
        moved.err.find("does not belong to ") != std::string::npos;
    CHECK((Describe(moved.status) == "exit 0" || ended));
  }
  REQUIRE(Describe(shell.Wait(kLimit)) == "exit 0");
  INFO(ReadAllOf(spawn.err));
  CHECK(ReadAllOf(cluster.directory() + "/status") == "0\n");
  CHECK(ReadAllOf(cluster.directory() + "/sum") ==
        ReadAllOf(cluster.directory() + "/right"));
}

// The files are there as they are at home, and the shell goes on in them.
TEST_CASE("a remote whole job can seek in its input and output", "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  const auto path = [&](const std::string& name) {
    return cluster.directory() + "/" + name;
  };
  const std::string program =
      "$| = 1; printf \"%03d\\n\", 0; $n++ while <STDIN>; print \"read\\n\"; "
      "until (-e \"go\") { select(undef, undef, undef, 0.01) } "
      "seek(STDIN, 0, 0); while (<STDIN>) { $sum += $_ } print \"$sum\\n\"; "
      "seek(STDOUT, 0, 0); printf \"%03d\\n\", $n; seek(STDOUT, 0, 2)";
  Spawn spawn = cluster->Ours(
      {"bash", "-c",
       "seq 100 >in; { (echo $BASHPID >job; exec \"$0\" --engine criu perl -e "
       "\"$1\"); echo $?; wc -l; } <in >out",
       std::string(SSI_BIN_DIR) + "/ssirun", program});
  spawn.directory = cluster.directory();
  spawn.err = path("err");
  Child shell(spawn);
  REQUIRE(Eventually([&] { return ReadAllOf(path("out")) == "000\nread\n"; },
                     kLimit));
  Move(cluster, std::stoi(ReadAllOf(path("job"))), "n2");
  CHECK_FALSE(Named("perl", cluster->daemon("n2")).empty());
  std::ofstream(path("go")) << "\n";
  CHECK(Describe(shell.Wait(kLimit)) == "exit 0");
  INFO(ReadAllOf(path("err")));
  CHECK(ReadAllOf(path("out")) == "100\nread\n5050\n0\n0\n");
}

TEST_CASE("signals reach a remote whole job", "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Spawn spawn;
  spawn.command = {"bash", "-c",
                   "trap 'echo told' USR1; echo begun; "
                   "while :; do sleep 0.05; done"};
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  WholeJob job(*cluster, spawn);
  REQUIRE(
      Eventually([&] { return ReadAllOf(spawn.out) == "begun\n"; }, kLimit));
  REQUIRE(job.MoveTo("n2"));
  CHECK(job.IsOn("n2", "bash"));
  job.front().Kill(SIGUSR1);
  CHECK(Eventually([&] { return ReadAllOf(spawn.out) == "begun\ntold\n"; },
                   kLimit));
  job.front().Kill(SIGTERM);
  CHECK(Describe(job.front().Wait(kLimit)) == "signal 15");
  CHECK(Eventually([&] { return job.NamesOn("n2").empty(); }, kLimit));
  INFO(ReadAllOf(spawn.err));
  CHECK(ReadAllOf(spawn.err).empty());
}

TEST_CASE("a stopped whole job stays stopped and does not migrate",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Spawn spawn;
  spawn.command = {"bash", "-c",
                   "echo begun; until test -e end; do sleep 0.02; done; "
                   "exit 3"};
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  WholeJob job(*cluster, spawn);
  REQUIRE(
      Eventually([&] { return ReadAllOf(spawn.out) == "begun\n"; }, kLimit));
  REQUIRE(job.MoveTo("n2"));
  job.front().Kill(SIGTSTP);
  REQUIRE(
      Eventually([&] { return StateOf(job.front().pid()) == 'T'; }, kLimit));
  const Output stays = cluster->Ssictl({"migrate", job.number(), "n1"});
  CHECK_THAT(stays.err, Catch::Contains("is stopped"));
  CHECK(StateOf(job.front().pid()) == 'T');
  SECTION("until it runs") {
    job.front().Kill(SIGCONT);
    CHECK(job.MoveTo("n1"));
  }
  SECTION("or until its node ends") {
    ::kill(cluster->daemon("n2"), SIGTERM);
    CHECK(Eventually(
        [&] {
          return std::ranges::any_of(DescendantsOf(job.front().pid()),
                                     [](pid_t pid) {
                                       return NameOf(pid) == "bash" &&
                                              StateOf(pid) == 'T';
                                     }) &&
                 DescendantsOf(cluster->daemon("n2")).empty();
        },
        kLimit));
    CHECK(StateOf(job.front().pid()) == 'T');
    job.front().Kill(SIGCONT);
  }
  std::ofstream(cluster.directory() + "/end") << "\n";
  CHECK(Describe(job.front().Wait(kLimit)) == "exit 3");
}

// `job` with $0 for ssirun, and who reads what it writes.
Spawn Piped(const SharedCluster& cluster, const std::string& job,
            const std::string& reader) {
  Spawn spawn = cluster->Ours(
      {"bash", "-c",
       "{ " + job + " & echo $! >job; wait $!; echo $? >status; } | { " +
           reader + "; }",
       std::string(SSI_BIN_DIR) + "/ssirun"});
  spawn.directory = cluster.directory();
  spawn.err = cluster.directory() + "/err";
  return spawn;
}

void MovePiped(const SharedCluster& cluster) {
  const std::string name = cluster.directory() + "/job";
  REQUIRE(Eventually(
      [&] {
        return !ReadAllOf(name).empty() &&
               Describe(
                   cluster
                       ->Ssictl({"migrate",
                                 std::to_string(std::stoi(ReadAllOf(name))),
                                 "n2"})
                       .status) == "exit 0";
      },
      kLimit));
}

TEST_CASE("a remote whole job notices when its output pipe is closed",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Child shell(Piped(cluster,
                    "\"$0\" --engine criu bash -c 'echo begun; until test -e "
                    "go; do sleep 0.02; done; while :; do echo y; done'",
                    "read -r line"));
  MovePiped(cluster);
  std::ofstream(cluster.directory() + "/go") << "\n";
  REQUIRE(Describe(shell.Wait(kLimit)) == "exit 0");
  CHECK(ReadAllOf(cluster.directory() + "/status") == "141\n");
}

TEST_CASE("the output of an exited remote whole job waits for its reader",
          "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2);
  Child shell(Piped(cluster,
                    "\"$0\" --engine criu bash -c 'until test -e go; do sleep "
                    "0.02; done; seq 300000'",
                    "until test -e read; do sleep 0.02; done; md5sum >sum"));
  MovePiped(cluster);
  std::ofstream(cluster.directory() + "/go") << "\n";
  REQUIRE(Eventually(
      [&] { return Named("ssi-job-host", cluster->daemon("n2")).empty(); },
      kLimit));
  std::ofstream(cluster.directory() + "/read") << "\n";
  REQUIRE(Describe(shell.Wait(kLimit)) == "exit 0");
  CHECK(ReadAllOf(cluster.directory() + "/status") == "0\n");
  CHECK(ReadAllOf(cluster.directory() + "/err").empty());
  const Output right =
      RunToEnd(cluster->Ours({"bash", "-c", "seq 300000 | md5sum"}));
  CHECK(ReadAllOf(cluster.directory() + "/sum") == right.out);
}

}  // namespace
}  // namespace ssi::test
