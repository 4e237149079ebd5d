// Implements `ssictl down` for a cluster that was started over ssh. Called by
// batch_job.cc.
#ifndef SSI_NODE_UP_CLUSTER_DOWN_H_
#define SSI_NODE_UP_CLUSTER_DOWN_H_

#include <chrono>
#include <vector>

#include "base/result.h"
#include "node/up/host_list.h"
#include "node/up/report.h"

namespace ssi::up {

struct DownOptions {
  std::vector<Host> hosts;    // hosts to stop and forget; empty: stop all
  double limit_seconds = 60;  // for guests to go home
  bool purge = false;         // also remove the copied programs
  std::chrono::seconds patience{30};
  bool can_ask = false;
};

// Stops the nodes that BringUp started. Each ssid leaves the cluster, the local
// one last; an unresponsive one is stopped over ssh. Returns true if all have
// exited. Failures go to `report`.
Result<bool> BringDown(const DownOptions& options, Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_CLUSTER_DOWN_H_
