// Turns the daemon's listings of batches, processes and nodes into the input of
// the pools' policy. Pure functions, called by Pools.
#ifndef SSI_NODE_POOLS_DEMAND_METER_H_
#define SSI_NODE_POOLS_DEMAND_METER_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "slurm/workers/demand.h"
#include "slurm/workers/job.h"

namespace ssi {

// The work of this node's jobs.
struct Workload {
  std::vector<wire::BatchStatus> batches{};
  // Those that run on another node, or compute here and could migrate.
  std::vector<wire::ProcessStatus> processes{};
  std::string immovable{};  // about one that computes here and cannot
  // Of the jobs whose programs wait for slots.
  std::vector<wire::SlotsRequest> queues{};
};

struct PoolNodes {
  std::set<std::string> all{};
  std::set<std::string> just_joined{};  // batches have yet to try these
};

// `nodes` begins with this node.
workers::Demand MeasureDemand(const Workload& work,
                              const wire::NodesResponse& nodes,
                              const PoolNodes& ours);

// Returns the workers of the pool with this tag, by job id.
std::map<std::string, workers::WorkerNode> WorkersOf(
    const std::string& tag, const Workload& work,
    const wire::NodesResponse& nodes, double now);

// Whether a process uses enough CPU to want one of its own.
bool IsComputing(const wire::ProcessStatus& process);

}  // namespace ssi

#endif  // SSI_NODE_POOLS_DEMAND_METER_H_
