// Tests a pool against fake commands of Slurm and PBS that fail, hang or answer
// late. The pool's clock is fake too.
#include "slurm/workers/pool_runner.h"

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/strings.h"
#include "slurm/workers/describe.h"
#include "slurm/workers/policy.h"
#include "slurm/workers/pool_file.h"
#include "support/child.h"
#include "support/fake_clock.h"

namespace ssi::workers {
namespace {

using Catch::Contains;

struct FakeSite {
  test::TemporaryDirectory home;
  std::string state = home.path() + "/batch/";
  bool is_pbs;
  std::string submit = is_pbs ? "qsub" : "sbatch";
  std::string query = is_pbs ? "qstat" : "squeue";
  std::string cancel = is_pbs ? "qdel" : "scancel";
  std::string first = is_pbs ? "101.server" : "101";
  PoolRecord record;
  Demand demand{{Need{.count = 1}}};
  std::vector<bool> reports;
  test::FakeClock clock;
  Loop loop;
  Loop::Work work{loop};
  std::optional<PoolRunner> runner;
  std::shared_ptr<SharedQueries> queries;

  explicit FakeSite(const std::string& system) : is_pbs(system == "pbs") {
    record.set_tag("7a9");
    Settings& settings = *record.mutable_settings();
    settings.set_system(system);
    settings.set_max(1);
    settings.set_directory(home.path());
    settings.add_environment("HOME=" + home.path());
    settings.add_environment("PATH=" + state + ":/usr/bin:/bin");
    Shell(std::string(SSI_SOURCE_DIR) +
          "/test/integration/slurm/workers/fake-batch install");
    Start(kCommandTimeout);
  }

  std::string Shell(const std::string& line) const {
    const auto output = RunCommand(
        {"sh", "-c", line}, {{"HOME=" + home.path(), "PATH=/usr/bin:/bin"},
                             state,
                             kCommandTimeout});
    CHECK(output.err == "");
    return QuoteOutput(output.out);
  }
  void SetMode(const std::string& command, const std::string& mode) const {
    std::ofstream(state + "mode." + command) << mode;
  }
  [[nodiscard]] std::string Calls(const std::string& command) const {
    return Shell("touch calls; grep -c ^" + command + " calls; true");
  }
  [[nodiscard]] bool Has(const std::string& id) const {
    return std::filesystem::exists(state + "job." + id);
  }

  PoolRunner::Context MakeContext(Nanos timeout) {
    return {
        home.path() + "/pools",
        {"key", "home"},
        timeout,
        [] {},
        [](auto&, auto&) {},
        [this](auto&, bool suspended, Nanos) { reports.push_back(suspended); },
        nullptr,
        queries};
  }
  void Start(Nanos timeout) {
    queries = std::make_shared<SharedQueries>();
    runner.emplace(loop, clock, record, MakeContext(timeout));
  }
  void Restart(Nanos timeout = kCommandTimeout) {
    record = LoadPools({home.path()}).pools.at(0);
    Start(timeout);
  }

  wire::WorkerPool After(int seconds) {
    clock.now += std::chrono::seconds(seconds);
    return Settle(*runner);
  }
  wire::WorkerPool Settle(PoolRunner& one) {
    for (;; loop.run_one()) {
      one.Execute(Decide({&one.Current()}, demand)[0]);
      if (!one.IsBusy()) {
        return Describe(one.pool());
      }
    }
  }

  // Returns the time limit, or the error.
  [[nodiscard]] std::string Check(const std::string& words) const {
    Settings settings = record.settings();
    for (const auto& word : SplitAt(words, ' ')) {
      *(word.starts_with("SBATCH_") ? settings.add_environment()
                                    : settings.add_options()) = word;
    }
    const auto checked = MakeBatchSystem(settings, home.path())->Check();
    return checked ? std::to_string(checked->time_limit)
                   : checked.error().message;
  }
};

Nanos TimeoutFor(const std::string& mode) {
  return mode == "hang" || mode == "late" ? std::chrono::seconds(2)
                                          : kCommandTimeout;
}

TEST_CASE("a submission without an answer counts until the queue is read") {
  FakeSite site(GENERATE("slurm", "pbs"));
  const std::string mode = GENERATE("fail", "babble", "hang", "late");
  CAPTURE(site.submit, mode);
  site.Start(TimeoutFor(mode));
  site.SetMode(site.submit, mode);
  site.SetMode(site.query, "fail");
  site.After(0);
  site.SetMode(site.submit, "");
  site.Restart();
  CHECK_THAT(site.After(9000).reason(), Contains("Socket timed out"));
  CHECK(site.Calls(site.submit) == "1");
  site.SetMode(site.query, "");
  const auto pool = site.After(60);
  CHECK(site.Calls(site.submit) == (mode == "late" ? "1" : "2"));
  REQUIRE(pool.workers_size() == 1);
  CHECK(pool.workers(0).job() == site.first);
}

TEST_CASE("a failed query changes nothing") {
  FakeSite site(GENERATE("slurm", "pbs"));
  const std::string mode = GENERATE("fail", "babble", "hang");
  site.After(0);
  CHECK_THAT(site.After(10).reason(), Contains("to start: Priority"));
  site.Restart(TimeoutFor(mode));
  site.SetMode(site.query, mode);
  site.After(59);
  CHECK(site.Calls(site.query) == "1");
  const auto pool = site.After(1);
  CHECK_THAT(pool.reason(), Contains("cannot be read"));
  CHECK(pool.workers_size() == 1);
  CHECK(site.Calls(site.submit) == "1");
}

TEST_CASE("pools share one squeue a minute") {
  FakeSite site("slurm");
  site.After(0);
  site.After(10);
  // That listing lacks the job which this pool now submits.
  site.record.set_tag("8b0");
  PoolRunner other(site.loop, site.clock, site.record,
                   site.MakeContext(kCommandTimeout));
  for (int second = 0; second < 590; second += 10) {
    CHECK(site.Settle(other).workers_size() == 1);
    site.After(10);
  }
  CHECK_THAT(site.Settle(other).reason(), Contains("to start: Priority"));
  CHECK(site.Calls(site.submit) == "2");
  CHECK(site.Calls(site.query) == "10");
}

TEST_CASE("a refusal is quoted, and a failed cancellation is repeated") {
  FakeSite site(GENERATE("slurm", "pbs"));
  site.SetMode(site.submit, "refuse");
  CHECK_THAT(site.After(0).reason(), Contains("QOS policy"));
  site.SetMode(site.submit, "");
  site.After(60);
  CHECK(site.Calls(site.query) == "0");
  site.SetMode(site.cancel, "fail");
  site.runner->Current().SetState(PoolRecord::REMOVING, "");
  site.After(1);
  CHECK(site.Has(site.first));
  site.SetMode(site.cancel, "");
  site.After(60);
  CHECK_FALSE(site.Has(site.first));
  CHECK(site.Shell("find ~ -name '7a9*'") == "");
}

TEST_CASE("a stranger's job with our name or our id is left alone") {
  FakeSite site(GENERATE("slurm", "pbs"));
  site.Shell("echo ssi-7a9-1 PENDING stranger >job.7");
  site.SetMode(site.submit, "fail");
  site.After(0);
  site.SetMode(site.submit, "");
  site.After(100);
  site.Shell("echo ssi-7a9-2 PENDING $(id -un) >job.8");
  const auto pool = site.After(60);
  REQUIRE(pool.workers_size() == 1);
  CHECK(pool.workers(0).job() == site.first);
  site.Shell("echo thesis PENDING $(id -un) >job." + site.first);
  site.Restart();
  site.runner->Current().SetState(PoolRecord::CANCELLING, "");
  site.After(0);
  CHECK(site.runner->IsDeleted());
  CHECK((site.Has("7") && site.Has("8") && site.Has(site.first)));
}

TEST_CASE("nothing is submitted that cannot be recorded") {
  FakeSite site("slurm");
  site.Shell("touch ~/pools");
  CHECK_THAT(site.After(0).reason(), Contains("Not a directory"));
  CHECK(site.Calls(site.submit) == "0");
}

TEST_CASE("a failed worker's log is quoted, and old logs are pruned") {
  FakeSite site(GENERATE("slurm", "pbs"));
  site.After(0);
  site.Shell(
      "rm job.*; cd ~/7a9/logs; touch -d yesterday $(seq -f 9%g.log 1400); "
      "echo no route >" +
      site.first + ".log");
  CHECK_THAT(site.After(10).reason(), Contains("ends with \"no route\""));
  CHECK(site.Shell("ls ~/7a9/logs | wc -l") == "50");
  CHECK(site.Shell("cat ~/7a9/logs/*") == "no route");
}

TEST_CASE("a suspension and its end are reported") {
  FakeSite site(GENERATE("slurm", "pbs"));
  site.After(0);
  site.runner->Current().Observe(
      {{site.first, WorkerNode{.name = "c", .cpus = 1}}});
  site.Shell("sed -i s/PENDING/SUSPENDED/ job.*");
  CHECK(site.After(10).workers().at(0).state() == "suspended");
  site.Shell("rm job.*");
  site.After(60);
  CHECK(site.reports == std::vector{true, false});
}

TEST_CASE("sbatch options are checked in all their spellings") {
  const FakeSite site("slurm");
  CHECK(site.Check("-n 32 --exclusive --gres=gpu:2 -N1 -Aproject") == "3600");
  CHECK(site.Check("--wait-all-nodes=1 --no-requeue -t 1:30") == "120");
  CHECK(site.Check("SBATCH_TIMELIMIT=999 --time 0-4") == "14400");
  CHECK(site.Check("-t 1-0 --time-min=10") == "14400");
  CHECK_THAT(site.Check("-p nowhere"),
             Contains("sbatch: error: invalid partition"));
  for (const char* words :
       {"-t241", "--time=4:00:01", "-t 0", "SBATCH_TIMELIMIT=1-0"}) {
    CHECK_THAT(site.Check(words), Contains("MaxTime=04:00:00"));
  }
  for (const char* words :
       {"-a 1-4", "--arr=1-4", "-N 2", "--nodes=1-2", "-n1 : -n1", "-vJx",
        "-o x", "--wrap x", "--requeue", "--wait"}) {
    CHECK_THAT(site.Check(words), Catch::StartsWith("omit"));
  }
  CHECK_THAT(site.Check("SBATCH_ARRAY_INX=1-4"),
             Contains("unset SBATCH_ARRAY_INX"));
}

TEST_CASE("the time limit of a QOS is found") {
  const FakeSite site("slurm");
  CHECK(site.Check("--qos brief") == "1800");
  CHECK(site.Check("--qos brief,normal -t 60") == "3600");
  CHECK_THAT(site.Check("--qos brief -t 31"), Contains("use --time=30"));
  site.Shell("echo brief >qos");
  CHECK_THAT(site.Check("-t 31"), Contains("MaxWall"));
  site.Shell("touch plugin");
  CHECK(site.Check("-t 31") == "1860");
  CHECK_THAT(site.Check("-t 241"), Contains("MaxTime"));
}

TEST_CASE("qsub options are checked with a held job") {
  const FakeSite site("pbs");
  CHECK(site.Check("-V -q short -l select=1:ncpus=8,walltime=2:00:00") ==
        "7200");
  CHECK(site.Calls("'qsub -h'") == "1");
  CHECK_FALSE(site.Has(site.first));
  for (const char* words :
       {"-J 1-4", "-Nx", "-r y", "job.sh", "-W block=true"}) {
    CHECK_THAT(site.Check(words), Catch::StartsWith("omit"));
  }
  CHECK_THAT(site.Check("-lselect=2:ncpus=8"), Contains("one node"));
}

}  // namespace
}  // namespace ssi::workers
