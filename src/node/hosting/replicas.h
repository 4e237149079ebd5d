// Checkpoint replication between nodes. Connects ReplicaSender (for this node's
// jobs) and ReplicaStore (for other nodes' jobs) to Peers. The daemon passes it
// the `copy` and `replica` requests.
#ifndef SSI_NODE_HOSTING_REPLICAS_H_
#define SSI_NODE_HOSTING_REPLICAS_H_

#include <string>

#include "base/loop.h"
#include "node/hosting/replica_sender.h"
#include "node/hosting/replica_store.h"
#include "node/membership/peers.h"
#include "proto/control.pb.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class Replicas {
 public:
  // `node` is this node's name.
  Replicas(Loop& loop, const std::string& node, Peers& peers);

  void Copy(const wire::CopyRequest& wanted, ReplicaSender::Respond respond) {
    sender_.Copy(wanted, std::move(respond));
  }
  // Handles a request from another node.
  void OnRequest(const wire::ReplicaRequest& request,
                 const ReplicaStore::Respond& respond) {
    store_.OnRequest(request, respond);
  }
  // Adds the jobs that have replicas here.
  void AddTo(wire::JobsResponse& jobs) const;

 private:
  Peers& peers_;
  ReplicaStore store_;
  ReplicaSender sender_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_REPLICAS_H_
