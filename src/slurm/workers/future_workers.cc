#include "slurm/workers/future_workers.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/files.h"
#include "proto/states.h"
#include "slurm/sbatch_options.h"

namespace ssi::workers {

namespace {

// Returns the number that follows one of `names` in `options`, or 0.
std::uint64_t NumberAfter(const std::string& options,
                          std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (auto at = options.rfind(name); at != std::string::npos) {
      at = std::min(options.find_first_not_of(" =", at + name.size()),
                    options.size());
      const auto end = options.find_first_not_of("0123456789", at);
      if (auto number = ParseNumber<unsigned>(options.substr(at, end - at))) {
        return *number;
      }
    }
  }
  return 0;
}

// Until a worker has joined, only the job options tell. Returns 0 if they do
// not.
std::uint64_t CpusOfWorker(const wire::WorkerPool& pool) {
  if (pool.cpus() > 0) {
    return pool.cpus();
  }
  if (pool.system() == "pbs") {
    return NumberAfter(fmt::to_string(fmt::join(pool.options(), " ")),
                       {"ncpus=", "ppn="});
  }
  const slurm::Options options =
      slurm::SkimCommandLine({pool.options().begin(), pool.options().end()});
  const std::uint64_t each =
      ParseNumber<unsigned>(options.Value("cpus-per-task")).value_or(0);
  const std::uint64_t tasks =
      ParseNumber<unsigned>(
          options.Value("ntasks", options.Value("ntasks-per-node")))
          .value_or(0);
  return std::max({each, tasks, each * tasks});
}

std::uint64_t FutureWorkers(const wire::WorkerPool& pool,
                            const std::set<std::string>& counted) {
  const auto present = std::ranges::count_if(
      pool.workers(),
      [&](const auto& worker) { return counted.contains(worker.node()); });
  return GetState(pool) == PoolState::kActive && present < pool.max()
             ? static_cast<std::uint64_t>(pool.max() - present)
             : 0;
}

}  // namespace

FutureSlots FutureSlotsOf(const wire::NodesResponse& cluster, unsigned cpus,
                          const std::set<std::string>& counted) {
  FutureSlots slots;
  for (const auto& pool : cluster.pools()) {
    const auto workers = FutureWorkers(pool, counted);
    const auto size = CpusOfWorker(pool);
    slots.count += workers * (size == 0 ? 1 : size / cpus);
    if (workers > 0 && size == 0) {
      slots.warnings.push_back(
          fmt::format("the size of the workers of pool {} is not known yet, so "
                      "each counts as one task",
                      pool.name()));
    }
  }
  return slots;
}

}  // namespace ssi::workers
