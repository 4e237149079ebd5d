// A file lock cannot be held on two nodes, so a job that holds one keeps
// running and migrates once it has released it.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/whole/whole_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr auto kLimit = 60s;

// A job with a lock, which counts, and lets go of it when there is a file
// `free`; its signals come as lines.
class Locked {
 public:
  Locked() : job_(*cluster_, Command(cluster_.directory())) {
    REQUIRE(Eventually([this] { return Size("lines") > 0; }, kLimit));
  }
  WholeJob& operator*() { return job_; }
  WholeJob* operator->() { return &job_; }
  [[nodiscard]] Child Migrate() const {
    Spawn spawn = cluster_->Ours(
        {std::string(SSI_BIN_DIR) + "/ssictl", "migrate", job_.number(), "n2"});
    spawn.out = spawn.err = cluster_.directory() + "/said";
    return Child(spawn);
  }
  [[nodiscard]] std::string Read(const std::string& name) const {
    return ReadAllOf(cluster_.directory() + "/" + name);
  }
  [[nodiscard]] std::size_t Size(const std::string& name) const {
    std::error_code none;
    const auto size =
        std::filesystem::file_size(cluster_.directory() + "/" + name, none);
    return none ? 0 : size;
  }
  void Make(const std::string& name) const {
    std::ofstream(cluster_.directory() + "/" + name) << "\n";
  }
  // All the time that it waits.
  void CheckGoesOn() const {
    const std::size_t before = Size("lines");
    CHECK(Eventually([&] { return Size("lines") > before + 50; }, kLimit));
  }

 private:
  static Spawn Command(const std::string& directory) {
    Spawn spawn;
    spawn.command = {"bash", "-c",
                     "exec 9>lock; flock 9; trap 'echo signal >>heard' USR1; "
                     "until test -e end; do echo >>lines; sleep 0.01; "
                     "test ! -e free || exec 9>&-; done; exit 6"};
    spawn.directory = directory;
    spawn.err = directory + "/err";
    return spawn;
  }

  SharedCluster cluster_;
  WholeJob job_;
};

TEST_CASE("a whole job with a lock keeps running until it can migrate",
          "[sample]") {
  (void)CriuOrSkip();
  SkipTestWithout("flock");
  Locked job;
  Child migrate = job.Migrate();
  job.CheckGoesOn();
  job.CheckGoesOn();
  job->front().Kill(SIGUSR1);
  CHECK(Eventually([&] { return job.Read("heard") == "signal\n"; }, kLimit));
  CHECK(migrate.Runs());
  job.Make("free");
  const auto moved = migrate.Wait(kLimit);
  INFO(job.Read("said"));
  CHECK(Describe(moved) == "exit 0");
  CHECK(job->IsOn("n2", "bash"));
  job.CheckGoesOn();
  job.Make("end");
  CHECK(Describe(job->front().Wait(kLimit)) == "exit 6");
}

TEST_CASE(
    "a job that keeps its lock is refused with a reason and can be killed") {
  (void)CriuOrSkip();
  SkipTestWithout("flock");
  Locked job;
  Child migrate = job.Migrate();
  CHECK(Describe(migrate.Wait(kLimit)) == "exit 1");
  CHECK_THAT(job.Read("said"), Contains("holds a lock on"));
  job.CheckGoesOn();
  CHECK(job->IsOn("n1", "bash"));
  Child again = job.Migrate();
  job.CheckGoesOn();
  job->front().Kill(SIGTERM);
  CHECK(Describe(job->front().Wait(kLimit)) == "signal 15");
  CHECK(Describe(again.Wait(kLimit)) == "exit 1");
}

}  // namespace
}  // namespace ssi::test
