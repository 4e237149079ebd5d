// Tests typical use between machines on a 1 Gbit/s, 0.5 ms network.
#include <catch2/catch.hpp>

#include "hosts/host_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kEndLimit = 60s;

TEST_CASE("a process migrates to another machine and back", "[hosts][sample]") {
  const HostCluster hosts({"a", "b"});
  HostJob job(hosts, "a", "job", kReadsAndWrites);
  CHECK(job.MoveTo("b"));
  CHECK(job.MoveTo("a"));
  CHECK_FALSE(hosts.IsOn("b", "mawk"));
  CHECK(job.MoveTo("b"));
  CHECK(job.End(kEndLimit) == "right");
}

TEST_CASE("a whole job migrates to another machine and back",
          "[hosts][sample]") {
  (void)CriuOrSkip();
  const HostCluster hosts({"a", "b"});
  HostJob job(hosts, "a", "/srv/job", kStartsOthers, "--engine criu");
  CHECK(job.MoveTo("b"));
  CHECK(job.MoveTo("a"));
  CHECK_FALSE(hosts.IsOn("b", "bash"));
  CHECK(job.MoveTo("b"));
  CHECK(job.End(kEndLimit) == "right");
}

TEST_CASE("a job of a lost machine restarts on another", "[hosts][sample]") {
  (void)CriuOrSkip();
  const HostCluster hosts({"a", "b"});
  const HostJob job(hosts, "a", "/srv/job", kReadsAndWrites,
                    "--every 0 --checkpoint /srv/saved");
  hosts.Must("a", "ssictl checkpoint $(cat /srv/job/pid)");
  hosts.Do({"kill", "a"});
  // A file that the checkpoint did not know is put aside.
  hosts.Must("b",
             "cd /srv/job && ~/.cache/ssi/programs/*/ssirun --rollback "
             "--restart /srv/saved >>out 2>err & "
             "while kill -0 $!; do echo now >/srv/job/stop; sleep 0.2; done; "
             "wait $!; echo $? >/srv/job/status");
  CHECK(hosts.Must("b",
                   "cd /srv/job; for f in status out lines; do "
                   "cmp $f native/$f || cat err; done 2>&1") == "");
}

TEST_CASE("files of other machines are used by ssictl mount",
          "[hosts][sample]") {
  const HostCluster hosts({"a", "b", "c"});
  hosts.Must("a", "mkdir mfs && ssictl mount mfs");
  CHECK(hosts.Must("a", "cat mfs/?/etc/hostname") == "a\nb\nc\n");
  hosts.Must("a", "for n in b c; do echo of $n >mfs/$n$HOME/file; done");
  CHECK(hosts.Must("b", "cat file") == "of b\n");
  // To tar two files with one device and inode are one.
  CHECK(hosts.Must("a",
                   "tar cf t -C mfs b$HOME/file c$HOME/file && mkdir out && "
                   "tar xf t -C out && cat out/c$HOME/file") == "of c\n");
  hosts.Must("a", "ssictl unmount mfs");
}

}  // namespace
}  // namespace ssi::test
