// Our programs as shells, cron and login sessions start them.
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using Catch::Contains;
using Catch::StartsWith;
using namespace std::chrono_literals;

// `script` of sh, with our programs on its PATH.
Spawn Shell(const std::string& script, Spawn spawn) {
  spawn.command = {
      "/bin/sh", "-c",
      std::string("PATH=") + SSI_BIN_DIR + ":$PATH; export PATH; " + script};
  return spawn;
}

TEST_CASE("closed streams stay closed for the command, at home and remotely",
          "[sample]") {
  Cluster cluster;
  auto here = cluster.Ours({});
  here.directory = cluster.directory();
  const std::string look =
      " sh -c 's=; for i in 0 1 2; do test -e /proc/$$/fd/$i; s=$s$?; done; "
      "echo $s >seen' ";
  for (const char* how : {"0<&-", "1>&-", "2>&-", "0<&- 1>&- 2>&-"}) {
    auto seen = [&](const std::string& before) {
      ::unlink((cluster.directory() + "/seen").c_str());
      auto run = RunToEnd(Shell(before + look + how, here));
      INFO(before << how << ": " << run.err);
      CHECK(Describe(run.status) == "exit 0");
      return ReadAllOf(cluster.directory() + "/seen");
    };
    std::string natively = seen("");
    CHECK_THAT(natively, Contains("1"));
    CHECK(seen("ssirun") == natively);
    CHECK(seen("ssirun --home") == natively);
    CHECK(seen("ssirun --on n2") == natively);
    CHECK(seen("ssirun --stats stats") == natively);
  }
  CHECK_THAT(ReadAllOf(cluster.directory() + "/stats"), Contains("\"hops\""));
}

TEST_CASE("with closed streams ssi never prints into another file",
          "[sample]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.directory = directory.path();
  spawn.environment["SSI_RUNTIME_DIR"] = directory.path() + "/run";
  spawn.environment["SSI_KEY"] = directory.path() + "/key";
  // The daemon keeps no terminal, and has none of its own files as one.
  auto run = RunToEnd(
      Shell("exec 0<&- 1>&- 2>&-; ssictl init && ssid --name a --listen "
            "127.0.0.1:0 && "
            "ssictl nodes >nodes && ssimon --once >once && ssictl leave >left",
            spawn));
  CHECK(Describe(run.status) == "exit 0");
  CHECK(ReadAllOf(directory.path() + "/key").size() == 65);
  CHECK_THAT(ReadAllOf(directory.path() + "/nodes"), Contains("a "));
  CHECK_THAT(ReadAllOf(directory.path() + "/once"), Contains("a "));
  CHECK_THAT(ReadAllOf(directory.path() + "/left"),
             Contains("left the cluster"));
  CHECK_THAT(ReadAllOf(directory.path() + "/run/ssid.log"), Contains("ends"));
  // Who gets half of an answer must know.
  run = RunToEnd(Shell("ssictl --version >/dev/full", spawn));
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains("ssictl: standard output: "));
  run = RunToEnd(Shell("ssirun --help >/dev/full", spawn));
  CHECK(Describe(run.status) == "exit 125");
  CHECK_THAT(run.err, Contains("No space left"));
}

TEST_CASE("options can be written together, and end where CMD begins",
          "[sample]") {
  Cluster cluster;
  auto here = cluster.Ours({});
  here.directory = cluster.directory();
  std::ofstream(cluster.directory() + "/jobs") << "echo ran\n";
  for (const char* command :
       {"ssirun -vr n2 echo ran", "ssirun -rn2 echo ran",
        "ssirun -r n2 -- echo ran", "ssirun --on=n2 -v echo ran",
        "ssirun -vjn2 echo ran", "ssirun -bv echo ran",
        "ssirun -v printf ran\\\\n", "ssirun -S2 jobs", "ssirun -qS 2 jobs",
        "ssirun -qS2 jobs", "ssirun -vqS 2 -- jobs", "ssirun --jobs=2 jobs",
        "ssirun -S 2 --failed=f jobs", "ssirun -v sh -c 'echo ran' -r x",
        "ssirun -- sh -c 'echo \"$1\"' -v ran"}) {
    auto run = RunToEnd(Shell(command, here));
    INFO(command << ": " << run.err);
    CHECK(Describe(run.status) == "exit 0");
    CHECK(run.out == "ran\n");
  }
  for (const char* command :
       {"ssirun -vx echo ran", "ssirun -r", "ssirun --on=n2", "ssirun"}) {
    auto run = RunToEnd(Shell(command, here));
    INFO(command);
    CHECK(Describe(run.status) == "exit 125");
    CHECK(run.out == "");
    CHECK_THAT(run.err, Contains("see ssirun --help"));
  }
  for (const char* command :
       {"ssictl ps -v --json", "ssictl events --json", "ssimon --once --json",
        "ssimon --interval=2 --once", "ssictl local status"}) {
    auto run = RunToEnd(Shell(command, here));
    INFO(command << ": " << run.err);
    CHECK(Describe(run.status) == "exit 0");
    CHECK_FALSE(run.out.empty());
  }
}

std::string ProgramOf(pid_t pid) {
  std::error_code gone;
  return std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/exe",
                                       gone)
      .filename();
}

TEST_CASE("ssi-job is loaded only for long-running commands", "[sample]") {
  Cluster cluster;
  auto here = cluster.Ours({});
  // On a busy machine even this can last.
  CHECK(Eventually(
      [&here] {
        auto run =
            RunToEnd(Shell("ssirun sh -c 'readlink /proc/$PPID/exe'", here));
        return run.out.ends_with("/ssirun\n");
      },
      20s));
  Job job(cluster, {}, {"sleep", "1000"});
  REQUIRE(job.CommandPid() > 0);
  auto supervisor = ChildrenOf(job.front().pid()).at(0);
  CHECK(Eventually([&] { return ProgramOf(supervisor) == "ssi-job"; }, 10s));
  CHECK(Eventually([&] { return NameOf(supervisor) == "ssi-home"; }, 10s));
  CHECK(NameOf(job.front().pid()) == "ssirun");
  CHECK(job.MoveTo("n2"));
  CHECK(cluster.WaitForBodies("n2", 1));
  job.front().Kill(SIGTERM);
  CHECK(Describe(job.front().Wait(20s)) == "signal 15");
}

TEST_CASE(
    "a command may exit at any time while the supervisor executes ssi-job",
    "[sample]") {
  Cluster cluster;
  auto here = cluster.Ours({});
  auto run = RunToEnd(
      Shell("for ms in 08 09 095 10 102 104 106 108 11 112 114 118 12 13; do "
            "ssirun sh -c \"sleep .$ms; exit 7\"; printf $?; "
            "ssirun sh -c \"sleep .$ms; kill -9 \\$\\$\"; printf $?; "
            "done 2>/dev/null",
            here),
      50s);
  std::string wanted;
  for (int i = 0; i < 14; ++i) {
    wanted += "7137";
  }
  CHECK(run.out == wanted);
}

// As one of another version might.
TEST_CASE("a daemon that rejects the job does not affect the command",
          "[sample]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.directory = directory.path();
  const std::string path = directory.path() + "/control";
  auto listener = ListenUnix(path);
  REQUIRE(listener);
  REQUIRE(SetNonBlocking(listener->get(), false));
  std::jthread daemon([&listener] {
    for (int i = 0; i < 2; ++i) {
      const UniqueFd client(
          ::accept4(listener->get(), nullptr, nullptr, SOCK_CLOEXEC));
      (void)ReceiveWithFds(client.get(), 1000);
    }
  });
  spawn.environment["SSI_CONTROL"] = path;
  auto run =
      RunToEnd(Shell("env >natively; ssirun env >here; cmp natively "
                     "here; ssirun --home printf same",
                     spawn));
  INFO(run.err);
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == "same");
  CHECK_THAT(run.err, Contains("env runs at home"));
}

TEST_CASE("ssirun finds ssi-job next to itself or reports the missing path",
          "[sample]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.directory = directory.path();
  spawn.environment["SSI_RUNTIME_DIR"] = directory.path() + "/run";
  auto run = RunToEnd(
      Shell("ln -s $(command -v ssirun) run-it && ./run-it --version", spawn));
  CHECK_THAT(run.out, StartsWith("ssirun "));
  // Alone, it can still do what needs nothing else.
  run =
      RunToEnd(Shell("cp $(command -v ssirun) . && ./ssirun --home echo ran && "
                     "./ssirun --home -- none; echo $?; ./ssirun echo ran",
                     spawn));
  CHECK(Describe(run.status) == "exit 125");
  CHECK(run.out == "ran\n127\n");
  CHECK(run.err ==
        "ssirun: cannot execute none: No such file or directory\n"
        "ssirun: cannot execute " +
            directory.path() +
            "/ssi-job, a part of it: No such file or directory\n");
}

TEST_CASE("a job whose ssi-job cannot be executed runs on and says so",
          "[sample]") {
  const Cluster cluster;
  auto spawn = cluster.Ours({});
  spawn.directory = cluster.directory();
  spawn.err = cluster.directory() + "/err";
  Child job(
      Shell("cp $(command -v ssirun) $(command -v ssi-job) . "
            "&& chmod -x ssi-job && exec ./ssirun sleep 1000",
            spawn));
  REQUIRE(Eventually(
      [&] { return ReadAllOf(spawn.err).contains("stays on this node"); },
      60s));
  SECTION("it can migrate once the cause is gone") {
    std::filesystem::permissions(cluster.directory() + "/ssi-job",
                                 std::filesystem::perms::owner_all);
    const std::string pid = std::to_string(job.pid());
    CHECK(Eventually(
        [&] {
          return cluster.Ssictl({"migrate", pid, "n2"}).status == 0;
        },
        60s));
    CHECK(cluster.WaitForBodies("n2", 1));
  }
  SECTION("it gets signals meanwhile") {}
  job.Kill(SIGTERM);
  CHECK(Describe(job.Wait(60s)) == "signal 15");
}

TEST_CASE("migrating a process to its current node succeeds", "[sample]") {
  Cluster cluster;
  Job job(cluster, {"--on", "n2"}, {"sleep", "1000"});
  REQUIRE(cluster.WaitForBodies("n2", 1));
  const std::string pid = std::to_string(job.CommandPid());
  for (const char* node : {"n2", "n1"}) {
    REQUIRE(Describe(cluster.Ssictl({"migrate", pid, node}).status) ==
            "exit 0");
    auto again = cluster.Ssictl({"migrate", pid, node});
    INFO(again.err);
    CHECK(Describe(again.status) == "exit 0");
    CHECK(again.out == "process " + pid + " is on " + node + " already\n");
  }
  CHECK(Describe(cluster.Ssictl({"migrate", pid, "n9"}).status) == "exit 1");
  job.front().Kill(SIGTERM);
  CHECK(Describe(job.front().Wait(20s)) == "signal 15");
}

TEST_CASE("a cron job finds the ssid of a login session, also after logout",
          "[sample]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.directory = directory.path();
  // With a /tmp and a /run of its own: another ssid may serve on this machine.
  std::ofstream(directory.path() + "/session") << R"(
bin=$(dirname $(command -v ssirun))
mount -t tmpfs none /run && mkdir /run/bin || exit 77
mount --bind "$bin" /run/bin && mount -t tmpfs none /tmp || exit 77
PATH=/run/bin:$PATH
unset SSI_RUNTIME_DIR SSI_CONTROL
export HOME=/tmp/home XDG_RUNTIME_DIR=/tmp/session
mkdir -m 700 /tmp/home /tmp/session
alone="env -i PATH=$PATH"
$alone ssictl nodes 2>&1 && exit 10  # there is none
ssictl init && ssid --name here --listen 127.0.0.1:0 || exit 11
ssictl nodes && $alone ssictl nodes && $alone ssirun echo from cron || exit 12
# As systemd does it at the last logout, and at the next login.
rm -r /tmp/session
$alone ssictl nodes && ssictl nodes || exit 13
mkdir -m 700 /tmp/session
until [ -S /tmp/session/ssi/control ]; do sleep .1; done
rm -r /tmp/ssi-*
ssictl nodes || exit 14
until $alone ssictl nodes; do sleep .1; done
ssictl leave || exit 15
[ ! -e /tmp/session/ssi/control ] && [ ! -e /tmp/ssi-0/control ] || exit 16
echo all
)";
  auto run = RunToEnd(Shell("unshare -Urm sh session", spawn), 50s);
  INFO(run.out << run.err);
  CHECK(Describe(run.status) == "exit 0");
  CHECK_THAT(run.out, Contains("from cron\n") && Contains("all\n"));
  // Who looks for it says where.
  CHECK_THAT(run.out, Contains("no answer at /tmp/ssi-0/control"));
}

// `CMD` alone has all of them, too.
TEST_CASE("in a local trial cluster processes at home may use all CPUs",
          "[sample]") {
  Cluster cluster;  // of nodes that are as machines of their own
  auto has = [&cluster](const std::string& before) {
    auto spawn = cluster.Ours({});
    spawn.cpus = Cluster::AllCpus();
    return RunToEnd(Shell(before + "nproc", spawn)).out;
  };
  if (Cluster::AllCpus().size() > 1) {
    CHECK(has("ssirun ") != has(""));
  }
  REQUIRE(Describe(cluster.Ssictl({"local", "down"}).status) == "exit 0");
  CHECK(has("ssictl local up >up && ssirun ") == has(""));
  CHECK(has("ssirun --on n2 ") == has(""));
}

TEST_CASE("messages name HOME and never suggest changing others' directories",
          "[sample]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.directory = directory.path();
  spawn.environment["SSI_RUNTIME_DIR"] = directory.path() + "/run";
  auto run = RunToEnd(
      Shell("mkdir open && chmod 755 open && SSI_KEY=$PWD/open/key ssictl init",
            spawn));
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.err == "");
  run =
      RunToEnd(Shell("SSI_RUNTIME_DIR=$PWD/open SSI_KEY=$PWD/open/key ssid "
                     "--listen 127.0.0.1:0",
                     spawn));
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, !Contains("chmod") && Contains("/open/ssi"));
  // In a namespace without a password file.
  run =
      RunToEnd(Shell("unshare -Urm sh -c 'mount --bind /dev/null /etc/passwd "
                     "&& unset HOME && ssid --foreground'",
                     spawn));
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains("HOME"));
}

}  // namespace
}  // namespace ssi::test
