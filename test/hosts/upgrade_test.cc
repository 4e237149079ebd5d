// `ssictl up` replaces outdated daemons while a job runs.
#include <catch2/catch.hpp>

#include "hosts/host_job.h"
#include "hosts/hosts.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// The other release is 99.9, with protocol 99
// (test/cluster/errors/tests.cmake). It consists only of an ssid, so other
// options make `ssictl up` start it.
TEST_CASE("a job survives an upgrade, and can still migrate",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b"});
  hosts.Must("a", "ssictl up --ssid no-balance b");
  HostJob job(hosts, "a", "job", kReadsAndWrites);
  REQUIRE(job.MoveTo("b"));
  const pid_t old_ssid = hosts.SsidOf("b");

  hosts.Must("a",
             "cp -r /media/bin /srv/next && cp "
             "/media/tests/ssid_of_next_protocol /srv/next/ssid");
  const std::string up =
      hosts.Must("a", "/srv/next/ssictl up --ssid 'no-balance grace=70'");
  CHECK_THAT(up, Contains("this machine: node a is up; it replaced an ssid") &&
                     Contains("b: node b is up; it replaced an ssid"));
  CHECK(hosts.SsidOf("b") != old_ssid);
  CHECK(hosts.Must("a", "ssictl nodes | grep -c ' up .* 99.9 '") == "2\n");
  hosts.Must("a",
             "until ssictl jobs | grep -q $(cat job/pid); do sleep 0.1; done");

  // That ssictl has taken its own directory for the job's release.
  const auto refused = hosts.Run("a", "ssictl migrate $(cat job/pid) b");
  CHECK_THAT(refused.err, Contains("which b does not have"));
  hosts.Must("b",
             "cd .cache/ssi; for dir in $PWD/programs/*; do "
             "if $dir/ssid --version | grep -qvF 99.9; then ln -sfn $dir "
             "releases/*; fi; done");
  CHECK(job.MoveTo("b"));
  CHECK(job.MoveTo("a"));
  CHECK(job.MoveTo("b"));

  const std::string back = hosts.Must("a", "ssictl up");
  CHECK_THAT(back, Contains("it replaced an ssid of ssi 99.9") &&
                       Contains("it replaced an ssid of another release"));
  CHECK(hosts.IsOn("b", "mawk"));
  CHECK_THAT(hosts.Must("a", "ssictl up"),
             Contains("b: node b is up already") && !Contains("replaced"));
  hosts.Must("a",
             "until ssictl jobs | grep -q $(cat job/pid); do sleep 0.1; done");
  CHECK(job.MoveTo("b"));
  CHECK(job.End(60s) == "right");
}

TEST_CASE("options for one host leave the other nodes alone",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b", "c"});
  hosts.Must("a", "ssictl up b --ssid 'no-guests no-balance'");
  const auto daemons = std::pair(hosts.SsidOf("a"), hosts.SsidOf("b"));
  hosts.Must("a", "ssictl up c --ssid owner=share && ssictl up");
  CHECK(std::pair(hosts.SsidOf("a"), hosts.SsidOf("b")) == daemons);

  hosts.Must("a", "ssictl down && ssictl up");
  CHECK_THAT(hosts.Must("b", "pgrep -ax ssid"), Contains("--no-guests"));
  CHECK_THAT(hosts.Must("c", "pgrep -ax ssid"),
             Contains("--owner=share") && !Contains("--no-guests"));

  // Release 0.1 saved only the last options. Another port replaces the daemon.
  hosts.Must("a",
             "sed -i 's/ port=.*//' .local/state/ssi/cluster-a && ssictl up b "
             "--port 7500");
  CHECK_THAT(hosts.Must("b", "pgrep -ax ssid"),
             Contains(":7500") && Contains("--no-guests"));
}

TEST_CASE("options that fail leave the cluster and its guests in place",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b"});
  hosts.Must("a", "ssictl up b --ssid 'owner=share no-balance'");
  HostJob job(hosts, "a", "job", kReadsAndWrites);
  REQUIRE(job.MoveTo("b"));
  const std::string state = "cat .local/state/ssi/cluster-a";
  const std::string saved = hosts.Must("a", state);
  auto refuse = [&](const std::string& arguments, const std::string& why) {
    INFO(arguments);
    const auto up = hosts.Run("a", "ssictl up " + arguments);
    CHECK(Describe(up.status) == "exit 1");
    CHECK_THAT(up.err, Contains(why));
    CHECK(hosts.IsOn("b", "mawk"));
    CHECK(hosts.Must("a", state) == saved);
  };
  const auto daemons = std::pair(hosts.SsidOf("a"), hosts.SsidOf("b"));
  refuse("--ssid max_guests=2", "max_guests");
  refuse("--ssid grace=1", "--grace");
  refuse("--ssid help", "--help");
  refuse("b --ssid config=/missing", "/missing");
  CHECK(std::pair(hosts.SsidOf("a"), hosts.SsidOf("b")) == daemons);
  // These fail only when the new daemon starts.
  refuse("b --ssid log-moves=/missing/log", "keeps its previous options");
  refuse("--port 22", "keeps its previous options");
  CHECK_THAT(hosts.Must("a", "ssictl up"), !Contains("replaced"));
  CHECK(job.End(60s) == "right");
}

TEST_CASE("a placed job returns to its node when the daemons are replaced",
          "[hosts][sample]") {
  const std::string engine = GENERATE("home", "criu");
  if (engine == "criu") {
    (void)CriuOrSkip();
  }
  const Hosts hosts({"a", "b"});
  hosts.Must("a", "ssictl up b --ssid 'owner=share no-balance'");
  HostJob job(hosts, "a", "/srv/job", kReadsAndWrites,
              "--on b --engine " + engine);
  hosts.Must("a", "until ssictl ps | grep -q ' away '; do sleep 0.1; done");
  const pid_t old_ssid = hosts.SsidOf("b");
  hosts.Must("a", "ssictl up --ssid 'owner=share no-balance grace=70'");
  CHECK(hosts.SsidOf("b") != old_ssid);
  CHECK(hosts.IsOn("b", "mawk"));
  CHECK(job.End(60s) == "right");
}

}  // namespace
}  // namespace ssi::test
