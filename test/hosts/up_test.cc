// `ssictl up` of machines that are not all alike.
#include <signal.h>

#include <algorithm>
#include <memory>
#include <sstream>

#include <catch2/catch.hpp>

#include "hosts/hosts.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// The nodes that the first host sees up, itself too.
long CountUp(const Hosts& hosts) {
  return std::stol(hosts.Must("a", "ssictl nodes | grep -c ' up '"));
}

bool HasPrograms(const Hosts& hosts, const std::string& host) {
  return Describe(hosts.Run(host, "ls .cache/ssi/programs/*").status) ==
         "exit 0";
}

TEST_CASE("up joins a node from this side, and a hung node is stopped",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b"});
  hosts.Must("b", "echo SSI_PROBE=-user_namespace,-landlock >.ssh/environment");
  // Nobody else reaches it there. It is started by hand, and so goes on.
  hosts.Must("a", "ssictl init && ssid --listen 127.0.0.1:0");
  const auto up = hosts.Run("a", "ssictl up b");
  INFO(up.out << up.err);
  CHECK(Describe(up.status) == "exit 0");
  CHECK_THAT(up.err, Catch::Contains("b: it takes no guests") &&
                         Catch::Contains("sandbox"));
  CHECK(CountUp(hosts) == 2);
  // It is not in PATH there.
  const std::string ssictl = "/home/user/.cache/ssi/programs/bin/ssictl";
  CHECK_THAT(up.err, Catch::Contains("`" + ssictl + " check` there"));
  CHECK_THAT(up.out, Catch::Contains("on b ssictl is " + ssictl + "\n"));
  CHECK_THAT(hosts.Must("b", ssictl + " nodes"), Catch::Contains("\na "));

  ::kill(hosts.SsidOf("b"), SIGSTOP);
  hosts.Must("a", "ssictl down --limit 1");
  CHECK(hosts.SsidOf("b") == 0);
  CHECK(hosts.SsidOf("a") != 0);
  hosts.Must("a", "ssictl leave");
  CHECK(Eventually([&] { return hosts.SsidOf("a") == 0; }, 10s));
}

bool HasLine(const std::string& text, const std::string& begin,
             const std::string& part) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(begin) && line.find(part) != std::string::npos) {
      return true;
    }
  }
  return false;
}

// A program on each of the nodes at once, seen below their daemons.
void CheckComputesOn(const Hosts& hosts,
                     const std::vector<std::string>& names) {
  std::vector<std::unique_ptr<Child>> jobs;
  for (const auto& name : names) {
    jobs.push_back(std::make_unique<Child>(
        hosts.On("a", "ssirun --on " + name + " sh -c 'while :; do :; done'")));
  }
  for (const auto& name : names) {
    INFO(name);
    CHECK(Eventually(
        [&] { return !Cluster::BodiesBelow(hosts.SsidOf(name)).empty(); },
        20s));
  }
  hosts.Must("a", "pkill -x ssirun");
  for (auto& job : jobs) {
    CHECK(job->Wait(20s));
  }
}

TEST_CASE("of eight hosts the failing ones are reported and the others work",
          "[hosts][sample]") {
  const std::vector<std::string> good = {"plain", "twin", "installed", "older",
                                         "good"};
  const Hosts hosts({"a", "plain", "twin", "installed", "older", "good", "full",
                     "hangs", "refuses"});
  hosts.Must("root@twin", "hostname plain");
  hosts.Must("a",
             "cp -r /media/bin /srv/bin && mkdir /srv/older && "
             "printf '#!/bin/sh\\necho 0.0.1\\n' >/srv/older/ssictl && "
             "chmod 755 /srv/older/ssictl");
  hosts.Must("installed", "echo PATH=/srv/bin:/usr/bin:/bin >.ssh/environment");
  hosts.Must("older", "echo PATH=/srv/older:/usr/bin:/bin >.ssh/environment");
  hosts.Do({"fill", "full"});
  hosts.Must("hangs",
             "sed -i 's/^/command=\"sleep 1000\" /' "
             ".ssh/authorized_keys");
  hosts.Must("refuses", "rm .ssh/authorized_keys");

  const auto begin = std::chrono::steady_clock::now();
  const auto up = hosts.Run("a",
                            "ssictl up --timeout 10 plain,twin,installed,older "
                            "good full hangs refuses");
  const std::chrono::duration<double> took =
      std::chrono::steady_clock::now() - begin;
  INFO(up.out << up.err);
  CHECK(Describe(up.status) == "exit 1");
  CHECK(took.count() < 20 * Slowness());  // the one that hangs takes 10
  CHECK(HasLine(up.err, "ssictl: full: ", "No space left"));
  CHECK(HasLine(up.err, "ssictl: hangs: ", "has not answered for 10 s"));
  CHECK(HasLine(up.err, "ssictl: refuses: ", "ssh-copy-id"));
  for (const auto& name : good) {
    INFO(name);
    CHECK(HasLine(up.out, name + ": node " + name, " is up"));
    CHECK(HasPrograms(hosts, name) == (name != "installed"));
  }
  CHECK(CountUp(hosts) == static_cast<long>(good.size()) + 1);
  CheckComputesOn(hosts, good);

  hosts.Must("a", "ssictl down --purge");
  for (const auto& name : good) {
    INFO(name);
    CHECK(hosts.SsidOf(name) == 0);
    CHECK_FALSE(HasPrograms(hosts, name));
  }
}

}  // namespace
}  // namespace ssi::test
