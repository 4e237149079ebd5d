// Finds the resources of a job that CRIU cannot dump without privileges
// (devices, io_uring, external connections, ...) by inspecting /proc while the
// job runs. Called by PrepareCheckpoint, job_checkpoints.cc and
// job_departure.cc.
#ifndef SSI_CHECKPOINT_OBSTACLES_H_
#define SSI_CHECKPOINT_OBSTACLES_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/sockets/connections.h"

namespace ssi::checkpoint {

// Returns a user-readable line per obstacle, e.g. "process 17 (psql) is
// connected to 10.0.0.5:5432, which would not come along". Being traced by
// `own_tracer` is not an obstacle. Pure.
std::vector<std::string> ObstaclesIn(const std::vector<ProcessFacts>& job,
                                     const Connections& connections,
                                     pid_t own_tracer, bool reconnects = false);

// Like ObstaclesIn, but gathers the facts from /proc while the job runs.
Result<std::vector<std::string>> FindObstacles(
    std::span<const HostPid> processes, pid_t own_tracer, bool reconnects);

std::string DescribeOutgoingConnection(const std::string& peer);

// Describes the external clients that are connected to the job. They do not
// prevent a checkpoint, but their connections do not survive a restart.
Result<std::vector<std::string>> FindClients(
    std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBSTACLES_H_
