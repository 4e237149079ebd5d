// Starts, stops and lists a cluster of several ssid daemons on one machine, for
// experiments and tests. Implements `ssictl local`; node/up/cluster_down.cc
// also uses it.
#ifndef SSI_NODE_LOCAL_CLUSTER_H_
#define SSI_NODE_LOCAL_CLUSTER_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// Node 1 sees the machine unchanged. If unprivileged namespaces are available,
// every other node has its own view (local_view.h) and offset clocks. Each node
// gets a share of the CPUs and the memory.
//
// The state is in RuntimeDir(): `local/` holds the key, the logs and the list
// of daemons. The control socket there is that of node 1.
struct LocalOptions {
  unsigned nodes = 2;
  std::vector<std::string> shared;  // directories that all nodes see
  double grace_seconds = 60;
  std::uint64_t memory = 0;  // per node; 0: an equal share
  // As ssid --owner. The default is to share because all other load on this
  // machine comes from the user who is trying the cluster.
  std::string owner = "share";
  bool balance = true;
  bool login_node = false;  // node 1
  bool weak_sandbox = false;
  // CPUs to divide among the nodes, in this order, as if they were separate
  // machines. If empty, all allowed CPUs are divided, and programs at home may
  // use all of them (home_affinity.h).
  std::vector<unsigned> cpus;
  std::string ssid{};  // path; empty: next to this program
  // Additional ssid options for nodes 2 and up.
  std::vector<std::string> more;
};

struct LocalNode {
  std::string name;
  pid_t pid = -1;
  std::string address;
  std::string control;
};

// Starts the cluster and waits until its nodes know each other.
Result<std::vector<LocalNode>> LocalUp(const LocalOptions& options);
// Terminates all daemons, and with them the processes they host. Fails with
// kGone if there is no local cluster.
Status LocalDown();
// Returns the listed nodes. Those still running have pid > 0.
Result<std::vector<LocalNode>> LocalStatus();

}  // namespace ssi

#endif  // SSI_NODE_LOCAL_CLUSTER_H_
