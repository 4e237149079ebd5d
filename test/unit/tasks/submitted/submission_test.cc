// The pure rules of ssibatch. hosts/direct/slurm/headers compares them with
// sbatch.
#include <random>

#include <catch2/catch.hpp>

#include "base/environment.h"
#include "tasks/submitted/dependencies.h"
#include "tasks/submitted/job_line.h"
#include "tasks/submitted/job_spec.h"

namespace ssi::queue {
namespace {

Result<Job> JobOfScript(const std::string& script) {
  SSI_ASSIGN(const auto options, slurm::ReadScript(script));
  return JobOf(options);
}

TEST_CASE("a header ends at the first command") {
  const auto job = JobOfScript(
      "#!/bin/sh\n#SBATCH\t-n4 --time=30-0 # long\n\n#SBATCH -J 'a "
      "b'\nls\n#SBATCH -n 8");
  REQUIRE(job);
  CHECK(job->ntasks() == 4);
  CHECK(job->time() == 30 * 86400);
  CHECK(job->name() == "a b");
}

TEST_CASE("a refused option is named with its line") {
  const auto job = JobOfScript(
      fmt::format("#!/bin/sh\n\n#SBATCH {}\n",
                  GENERATE(as<std::string>(), "--ssi-max 0", "-a 0-1000000",
                           "-t soon", "--ssi-nonsense")));
  REQUIRE(!job);
  CHECK_THAT(job.error().message, Catch::Contains("line 3"));
}

TEST_CASE("a damaged header is refused or gives a usable job") {
  const std::string intact =
      "#!/bin/sh\n#SBATCH -n2 -c 3 --mem=4G -t 1-2:3 -a 1-9:2%3\n#SBATCH -o "
      "\"%3a x\" -d afterok:2000000001_1?singleton\n";
  std::mt19937 random(Catch::rngSeed());
  for (int round = 0; round < 3000; ++round) {
    std::string script = intact;
    for (int edit = 0; edit < 3; ++edit) {
      const std::size_t at = random() % script.size();
      script.replace(at, random() % 2,
                     intact.substr(random() % intact.size(), 1));
    }
    INFO(script);
    if (const auto job = JobOfScript(script)) {
      REQUIRE(JobArray::Parse(job->array()));
    }
  }
}

TEST_CASE("a log is a job's own if its name is unique") {
  const auto own_logs = [](const char* output, const char* error,
                           const char* indexes) {
    Job job;
    job.set_id(7);
    job.set_directory("/w");
    job.set_output(output);
    job.set_error(error);
    job.set_array(indexes);
    const JobArray array = JobArray::Parse(indexes).value();
    return Element{job, array, 0}.OwnLogs();
  };
  CHECK(own_logs("", "", "") == Words{"/w/slurm-7.out"});
  CHECK(own_logs("%j.out", "%A.err", "") == Words{"/w/7.out", "/w/7.err"});
  CHECK(own_logs("all.out", "%3j.err", "") == Words{"/w/007.err"});
  CHECK(own_logs("%A_%a.out", "%A.err", "1-2") == Words{"/w/7_1.out"});
  CHECK(own_logs("%a.out", "%%j", "1-2").empty());
}

TEST_CASE("dependencies follow the elements of an array") {
  using enum Dependencies::Verdict;
  Elements other(JobArray::Parse("1-3").value());
  other.Set(0, Elements::State::kDone);
  other.Set(1, Elements::State::kFailed);
  const auto judge = [&other](const char* type, std::uint32_t index) {
    return Dependencies::Parse(fmt::format("{}:2000000001", type))
        .value()
        .Judge(index, {[&other](std::uint32_t) {
                 return Dependencies::Other{&other};
               }});
  };
  CHECK(judge("aftercorr", 1) == kMet);
  CHECK(judge("aftercorr", 2) == kBlocked);
  CHECK(judge("aftercorr", 3) == kPending);
  CHECK(judge("afterany", 0) == kPending);
  other.Set(2, Elements::State::kDone);
  CHECK(judge("afterany", 0) == kMet);
  CHECK(judge("afternotok", 0) == kMet);
  CHECK(judge("afterok", 0) == kBlocked);
}

}  // namespace
}  // namespace ssi::queue
