// `ssictl up` replaces outdated daemons while a job runs.
#include <catch2/catch.hpp>

#include "hosts/host_job.h"
#include "hosts/hosts.h"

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
             "if $dir/ssid --version | grep -qv 99.9; then ln -sfn $dir "
             "releases/*; fi; done");
  CHECK(job.MoveTo("b"));
  CHECK(job.MoveTo("a"));
  CHECK(job.MoveTo("b"));

  const std::string back = hosts.Must("a", "ssictl up");
  CHECK_THAT(back, Contains("it replaced an ssid of ssi 99.9") &&
                       Contains("it replaced an ssid of another release"));
  CHECK_THAT(hosts.Must("a", "ssictl up"),
             Contains("b: node b is up already") && !Contains("replaced"));
  hosts.Must("a",
             "until ssictl jobs | grep -q $(cat job/pid); do sleep 0.1; done");
  CHECK(job.MoveTo("b"));
  CHECK(job.End(60s) == "right");
}

}  // namespace
}  // namespace ssi::test
