// Canaries for the sandbox tests: files planted in the private view of a node
// of `ssictl local`, and its host name. No guest may read or change them.
#ifndef SSI_TEST_CLUSTER_GUESTS_NODE_WITNESS_H_
#define SSI_TEST_CLUSTER_GUESTS_NODE_WITNESS_H_

#include <string>

#include "support/cluster.h"

namespace ssi::test {

class NodeWitness {
 public:
  // Plants the files. Keeps a job running on `node`, because the node's view is
  // reachable through a guest supervisor but not through the daemon.
  NodeWitness(const Cluster& cluster, const std::string& node);

  // Lists everything in the node's private directories.
  [[nodiscard]] std::string Files() const;
  [[nodiscard]] std::string HostName() const;
  // The unique content of the planted files.
  [[nodiscard]] const std::string& secret() const { return secret_; }

 private:
  Job job_;
  pid_t supervisor_ = -1;
  std::string secret_;
};

// Describes the root directory and the sockets of the sandbox of `body`.
std::string SandboxOf(pid_t body);

// Returns the guest supervisor of `body` below `daemon`, or -1.
pid_t SupervisorOf(pid_t daemon, pid_t body);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_NODE_WITNESS_H_
