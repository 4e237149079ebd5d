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

// What of a job cannot be saved, for people: "process 17 (psql) is connected to
// 10.0.0.5:5432, which would not come along". Pure. `own_tracer` is ours.
std::vector<std::string> ObstaclesIn(const std::vector<ProcessFacts>& job,
                                      const Connections& connections,
                                      pid_t own_tracer);

// The same, looked up in /proc while the job runs.
Result<std::vector<std::string>> FindObstacles(
    std::span<const HostPid> processes, pid_t own_tracer);

// Which programs outside have connected to the job, for people. They do not
// hinder a checkpoint: at a restart they find that it has gone.
Result<std::vector<std::string>> FindClients(
    std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBSTACLES_H_
