// Runs seeds of guests/consistency on a cluster of three nodes.
#ifndef SSI_TEST_CLUSTER_CONSISTENCY_SEED_RUNNER_H_
#define SSI_TEST_CLUSTER_CONSISTENCY_SEED_RUNNER_H_

#include <cstdint>
#include <vector>

#include "cluster/consistency/seed_plan.h"

namespace ssi::test {

// What the seeds have exercised. The calls are counted by --stats.
struct Coverage {
  std::uint64_t cached_reads = 0;
  std::uint64_t writes_behind = 0;
  std::uint64_t direct_writes = 0;
  std::uint64_t direct_lookups = 0;
  std::uint64_t static_reads = 0;
  std::uint64_t later_checkpoints = 0;
};

// Uses Catch2 assertions.
Coverage CheckSeeds(const JobSetting& setting,
                    const std::vector<std::uint64_t>& seeds);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CONSISTENCY_SEED_RUNNER_H_
