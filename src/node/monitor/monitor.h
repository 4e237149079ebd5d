// Entry points of ssimon: the interactive, top-like view of the cluster, and a
// one-shot snapshot. Called by bin/ssimon.cc.
#ifndef SSI_NODE_MONITOR_MONITOR_H_
#define SSI_NODE_MONITOR_MONITOR_H_

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "node/monitor/model.h"

namespace ssi::monitor {

// Shows the cluster until the user quits. Returns the exit status.
int Watch(const std::vector<std::string>& control_sockets, Nanos interval,
          bool all);

// Fetches the node and process lists once, waiting at most `limit`.
Result<Model> FetchOnce(const std::vector<std::string>& control_sockets,
                        Nanos limit, bool all);

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_MONITOR_H_
