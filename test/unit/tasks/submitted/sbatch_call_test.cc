#include "tasks/submitted/sbatch_call.h"

#include <catch2/catch.hpp>
#include <fmt/ranges.h>

#include "base/strings.h"
#include "tasks/submitted/job_spec.h"

namespace ssi::queue {
namespace {

// Returns what is added to the command line, or the refusal.
std::string AddedTo(const std::string& header,
                    const std::vector<unsigned>& limits) {
  const auto options =
      slurm::ReadScript("#!/bin/sh\n#SBATCH -J x " + header + "\n").value();
  Job job = JobOf(options).value();
  slurm::SiteRules site;
  for (const unsigned limit : limits) {
    site.AddPartitions(
        fmt::format("PartitionName=p Default=YES MaxTime={}",
                    limit == 0 ? "UNLIMITED" : std::to_string(limit / 60)));
  }
  const Status planned = PlanSubmission({options, {}, options}, site, job);
  return planned ? fmt::to_string(fmt::join(job.slurm().options(), " "))
                 : planned.error().message;
}

TEST_CASE("sbatch gets nothing but the requeue, and a time that fits") {
  const std::string usual = "--requeue --open-mode=append";
  CHECK(AddedTo("", {3600}) == usual);
  CHECK(AddedTo("-t 60 --mem 1G -n 4", {3600}) == usual);
  CHECK(AddedTo("-t 30-0", {}) == usual);
  CHECK(AddedTo("-t 30-0", {0, 7200, 3600}) == usual + " --time=60");
  CHECK(AddedTo("-t 0 -n 4", {3600}) == usual + " --time=60 --nodes=1");
  CHECK(AddedTo("-t 90 -N 2 --ssi-requeue", {3600}) == usual + " --time=60");
  CHECK(AddedTo("-t 90 -G 1", {3600, 7200}).empty());
  CHECK(AddedTo("-a 1-9%5 --ssi-max 3", {}) == "--array=1-9%3 " + usual);
  CHECK(AddedTo("-a 1-9%2 --ssi-max 3", {}) == usual);
  CHECK_THAT(AddedTo("-t 90 -G 1", {3600}), Catch::Contains("#SSI --requeue"));
  CHECK_THAT(AddedTo("-t 90 -n 8 --ntasks-per-node 4", {3600}),
             Catch::Contains("several nodes"));
}

TEST_CASE("the wrapper has the script's options, but not ssi's") {
  const auto given =
      slurm::ReadScript("#!/bin/sh\n#SBATCH -J 'a #\"b' -Q -C=\n#SSI --max 3\n")
          .value();
  Job job = JobOf(given).value();
  REQUIRE(PlanSubmission({given, {}, given}, {}, job));
  const auto passed =
      slurm::ReadScript(WrapperScript(job.slurm(), {"true"})).value();
  CHECK(passed.by_name.size() == 2);
  CHECK(passed.Value("job-name") == "a #\"b");
}

TEST_CASE("a script's own requeue is found outside of comments") {
  CHECK(
      CallsRequeue("#!/bin/sh\ntrap '/usr/bin/scontrol  requeue $id' USR1\n"));
  CHECK(CallsRequeue("echo $#; \"/opt/scontrol\" requeue 1"));
  CHECK_FALSE(
      CallsRequeue("  # scontrol requeue\nscontrol show job\nscontrol"));
}

TEST_CASE("a refusal for lack of room is told from others") {
  CHECK(RefusalIn("sbatch: error: QOSMaxSubmitJobPerUserLimit") ==
        Refusal::kNoRoom);
  CHECK(RefusalIn("sbatch: error: Invalid job array specification") ==
        Refusal::kNoRoom);
  CHECK(RefusalIn("sbatch: error: Socket timed out on send/recv") ==
        Refusal::kUnclear);
  CHECK(RefusalIn("sbatch: error: invalid partition specified") ==
        Refusal::kOther);
}

TEST_CASE("the first MaxWall counts, up to the partition's MaxTime") {
  slurm::SiteRules site;
  site.AddPartitions(
      "PartitionName=a Default=YES QoS=N/A MaxTime=04:00:00 PreemptMode=OFF\n"
      "PartitionName=b Default=NO QoS=hour MaxTime=UNLIMITED "
      "PreemptMode=CANCEL\n");
  CHECK(site.TimeLimits({}) == std::vector{14400U});
  site.AddAccountingCache(
      "ClusterName=c Account=lab UserName=u(1) Partition= DefAssoc=Yes "
      "MaxWallPJ=120\n"
      "ClusterName=c Account=other UserName=u(1) Partition= DefAssoc=No "
      "MaxWallPJ=\n"
      "QOS=normal(1) MaxWallPJ= PreemptMode=OFF\nQOS=hour(2) "
      "MaxWallPJ=60\nQOS=day(3) MaxWallPJ=1440\n");
  CHECK(site.TimeLimits({"a,b"}) == std::vector{7200U, 3600U});
  CHECK(site.TimeLimits({"a,b", "day"}) == std::vector{14400U, 3600U});
  site.AddAccountingDetails("day|OverPartQOS,PartitionTimeLimit\n",
                            "other|hour|hour,day\n");
  CHECK(site.TimeLimits({"a,b", "day"}) == std::vector{86400U, 86400U});
  CHECK(site.TimeLimits({"a", "", "other"}) == std::vector{3600U});
  CHECK_FALSE(site.MayPreempt({}));
  CHECK(site.PreemptsByCancelling({"b", "normal"}));
}

}  // namespace
}  // namespace ssi::queue
