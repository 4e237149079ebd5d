#include "slurm/workers/slurm_options.h"

#include <algorithm>
#include <array>

#include "base/environment.h"
#include "base/files.h"
#include "slurm/sbatch_options.h"
#include "slurm/workers/batch_system.h"

namespace ssi::workers {

namespace {

struct Objection {
  const char* option;
  const char* reason;
};

constexpr const char* kOwnLog =
    "ssi keeps the workers' output (see ssictl workers log)";
constexpr const char* kNoJobId = "sbatch would not answer with a job id";
constexpr const char* kOneNode =
    "a worker is one job on one node, and --max sets their number";

constexpr auto kObjections = std::to_array<Objection>({
    {"array", kOneNode},
    {"job-name", "ssi finds its jobs by their names"},
    {"output", kOwnLog},
    {"error", kOwnLog},
    {"chdir", "a worker runs in the pool's directory (--dir)"},
    {"wrap", "ssi writes the job script"},
    {"requeue", "ssi replaces a preempted worker itself"},
    {"uid", "workers must be your own jobs"},
    {"wait", kNoJobId},
    {"quiet", kNoJobId},
    {"test-only", kNoJobId},
    {"help", kNoJobId},
    {"usage", kNoJobId},
    {"version", kNoJobId},
});

}  // namespace

Result<slurm::Options> ReadPoolOptions(const slurm::Words& words,
                                       const slurm::Words& environment) {
  for (const std::string& word : words) {
    if (word == ":" || word == "--") {
      return Fail(ErrorCode::kInvalid, "omit \"{}\": {}", word, kOneNode);
    }
  }
  slurm::Options options;
  options.Set("clusters", {ValueIn(environment, "SLURM_CLUSTERS"), ""});
  options.Override(slurm::ReadVariables(environment));
  options.Override(slurm::SkimCommandLine(words));
  for (const auto& [name, reason] : kObjections) {
    if (options.Has(name)) {
      const std::string& variable = options.by_name.at(name).source;
      return variable.empty()
                 ? Fail(ErrorCode::kInvalid, "omit --{}: {}", name, reason)
                 : Fail(ErrorCode::kInvalid, "unset {} (--{}): {}", variable,
                        name, reason);
    }
  }
  if (const auto nodes = options.Value("nodes");
      !nodes.empty() && nodes != "1" && nodes != "1-1") {
    return Fail(ErrorCode::kInvalid, "omit --nodes={}: {}", nodes, kOneNode);
  }
  if (const auto clusters = options.Value("clusters");
      clusters.contains(',') || clusters == "all") {
    return Fail(ErrorCode::kInvalid, "--clusters: add a pool for each cluster");
  }
  return options;
}

}  // namespace ssi::workers
