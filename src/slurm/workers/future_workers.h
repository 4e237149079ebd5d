// Counts the tasks that fit on the workers which the pools may still get. Used
// by `ssirun --wide` and `ssictl cpus --direct`. Pure.
#ifndef SSI_SLURM_WORKERS_FUTURE_WORKERS_H_
#define SSI_SLURM_WORKERS_FUTURE_WORKERS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "proto/control.pb.h"

namespace ssi::workers {

struct FutureSlots {
  std::uint64_t count = 0;
  std::vector<std::string> warnings;
};

// Each slot has `cpus`. The workers in `counted` are left out.
FutureSlots FutureSlotsOf(const wire::NodesResponse& cluster, unsigned cpus,
                          const std::set<std::string>& counted);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_FUTURE_WORKERS_H_
