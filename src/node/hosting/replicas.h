#ifndef SSI_NODE_HOSTING_REPLICAS_H_
#define SSI_NODE_HOSTING_REPLICAS_H_

#include <string>

#include "base/loop.h"
#include "node/hosting/replica_sender.h"
#include "node/hosting/replica_store.h"
#include "node/membership/peers.h"
#include "proto/control.pb.h"

namespace ssi {

// Copies of checkpoints: those of this node's jobs on others, and those of
// others' jobs here.
//
// Owner:   the daemon.
// Threads: the loop's.
class Replicas {
 public:
  // `node`: this one.
  Replicas(Loop& loop, const std::string& node, Peers& peers);

  void Copy(const wire::CopyRequest& wanted, ReplicaSender::Respond respond) {
    sender_.Copy(wanted, std::move(respond));
  }
  // Of another node.
  void OnRequest(const wire::ReplicaRequest& request,
                 const ReplicaStore::Respond& respond) {
    store_.OnRequest(request, respond);
  }
  // The jobs of which there are checkpoints here.
  void AddTo(wire::JobsResponse& jobs) const;

 private:
  Peers& peers_;
  ReplicaStore store_;
  ReplicaSender sender_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_REPLICAS_H_
