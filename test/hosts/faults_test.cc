// Injects machine and network faults while jobs run remotely. Each job gives
// its usual result or, if its state is lost, ssirun reports that and exits with
// 125. None is silently wrong or hangs.
#include <signal.h>

#include <functional>
#include <memory>
#include <thread>

#include <catch2/catch.hpp>

#include "hosts/host_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLongLimit = 200s;  // more than two grace periods

using Fault = std::function<void(const Hosts&)>;

void Judge(const Fault& fault, bool may_lose) {
  (void)CriuOrSkip();
  const HostCluster hosts({"a", "b"});
  std::vector<std::unique_ptr<HostJob>> jobs;
  jobs.push_back(
      std::make_unique<HostJob>(hosts, "a", "writer", kReadsAndWrites));
  jobs.push_back(std::make_unique<HostJob>(hosts, "a", "shell", kStartsOthers));
  jobs.push_back(std::make_unique<HostJob>(hosts, "a", "/srv/whole",
                                           kStartsOthers, "--engine criu"));
  for (const auto& job : jobs) {
    REQUIRE(job->MoveTo("b"));
  }
  fault(hosts);
  for (const auto& job : jobs) {
    const std::string end = job->End(kLongLimit);
    INFO(job->directory());
    CHECK_THAT(end, Catch::Equals("right") ||
                        Catch::Equals(may_lose ? "125" : "right"));
  }
}

Fault For(std::chrono::seconds time, const std::string& begin,
          const std::string& end) {
  return [=](const Hosts& hosts) {
    hosts.Do({begin, "b"});
    std::this_thread::sleep_for(time);  // that is what happens
    hosts.Do({end, "b"});
  };
}

TEST_CASE("a remote host is unplugged for 5 s", "[hosts]") {
  Judge(For(5s, "cut", "mend"), false);
}

TEST_CASE("a remote host is unplugged for 30 s", "[hosts]") {
  Judge(For(30s, "cut", "mend"), false);
}

TEST_CASE("a remote host is unplugged for 90 s", "[hosts]") {
  Judge(For(90s, "cut", "mend"), true);
}

TEST_CASE("a remote host is frozen for 20 s", "[hosts]") {
  Judge(For(20s, "freeze", "thaw"), false);
}

TEST_CASE("a remote host loses power", "[hosts]") {
  Judge([](const Hosts& hosts) { hosts.Do({"kill", "b"}); }, true);
}

TEST_CASE("the ssid of a remote host is killed", "[hosts]") {
  Judge([](const Hosts& hosts) { ::kill(hosts.SsidOf("b"), SIGKILL); }, true);
}

TEST_CASE("large packets to a remote host are dropped", "[hosts]") {
  Judge(
      [](const Hosts& hosts) {
        hosts.Do({"cable", "b", "greatest=1000"});
      },
      true);
}

TEST_CASE("the disks of a remote host are full", "[hosts]") {
  Judge([](const Hosts& hosts) { hosts.Do({"fill", "b"}); }, false);
}

TEST_CASE("the disk at home is full", "[hosts]") {
  const HostCluster hosts({"a", "b"});
  hosts.Must("root@a",
             "mkdir ~user/small && mount -t tmpfs -o size=1M,mode=1777 none "
             "~user/small");
  const std::string program =
      " mawk 'BEGIN { for (i = 0; i < 500000; ++i) print i >\"lines\" }'";
  const auto native = hosts.Run("a", "cd small &&" + program);
  CHECK(Describe(native.status) == "exit 2");
  const auto away = hosts.Run("a", "cd small && ssirun --on b" + program);
  CHECK_THAT(Describe(away.status), Catch::Equals(Describe(native.status)) ||
                                        Catch::Equals("exit 125"));
  CHECK_FALSE(away.err.empty());
}

TEST_CASE("files of an unreachable machine are accessible when it returns",
          "[hosts]") {
  const HostCluster hosts({"a", "b"});
  hosts.Must("b", "seq 1000000 >file");
  hosts.Must("a", "mkdir mfs && ssictl mount mfs");
  const std::string read = "cat mfs/b$HOME/file | sha256sum";
  const std::string whole = hosts.Must("a", read);
  CHECK(whole == hosts.Must("b", "sha256sum <file"));
  hosts.Do({"cut", "b"});
  CHECK_THAT(hosts.Run("a", "ls mfs/b", kLongLimit).err,
             Catch::Contains("Host is down"));
  hosts.Do({"mend", "b"});
  CHECK(Eventually(
      [&] { return Describe(hosts.Run("a", "ls mfs/b").status) == "exit 0"; },
      60s));
  CHECK(hosts.Must("a", read) == whole);
}

TEST_CASE("the node of a process's files loses power", "[hosts]") {
  const HostCluster hosts({"a", "b"});
  hosts.Must("a", "mkdir mfs && ssictl mount mfs");
  hosts.Must("a", R"sh(
    (ssirun --on b python3 -c 'if True:
      import itertools, sys
      for n in itertools.count():
        with open(sys.argv[1], "a") as file: print(n, file=file)
      ' mfs/b$HOME/lines; echo $? >status) </dev/null >log 2>&1 &
    until grep -qsx 5000 mfs/b$HOME/lines; do sleep 0.1; done)sh");
  hosts.Do({"kill", "b"});
  CHECK(hosts.Run("a", "until grep -s . status; do sleep 1; done", kLongLimit)
            .out == "125\n");
  CHECK_THAT(hosts.Must("a", "cat log"), Catch::Contains("ssirun: "));
  hosts.Do({"boot", "b"});
  CHECK(hosts.Must("b", "mawk '$0 != NR - 1' lines").empty());
}

TEST_CASE("jobs migrate on a slow network that loses packets", "[hosts]") {
  (void)CriuOrSkip();
  const HostCluster hosts({"a", "b"});
  hosts.Do({"cable", "all", "rate=100", "delay=2.5", "loss=1"});
  HostJob writer(hosts, "a", "writer", kReadsAndWrites);
  HostJob whole(hosts, "a", "/srv/whole", kStartsOthers, "--engine criu");
  for (const char* node : {"b", "a", "b"}) {
    INFO(node);
    CHECK(writer.MoveTo(node));
    CHECK(whole.MoveTo(node));
  }
  CHECK(writer.End(kLongLimit) == "right");
  CHECK(whole.End(kLongLimit) == "right");
}

}  // namespace
}  // namespace ssi::test
