// Exports a node's statistics and its view of the other nodes as Prometheus
// metrics. Used for /metrics and by `ssictl metrics`.
#ifndef SSI_NODE_WEB_METRICS_H_
#define SSI_NODE_WEB_METRICS_H_

#include <string>

#include "proto/page.pb.h"

namespace ssi::web {

enum class MetricsFormat {
  kText,         // Prometheus text 0.0.4; read even by node_exporter
  kOpenMetrics,  // 1.0.0
};

// `picture` must have Scope::kNode, and its time must be the current time.
std::string MetricsText(const wire::Picture& picture,
                        const wire::TaskCheckpoints& tasks,
                        MetricsFormat format);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_METRICS_H_
