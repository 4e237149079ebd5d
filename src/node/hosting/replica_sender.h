// Sending side of checkpoint replication: copies a checkpoint of a local job to
// other nodes, in chunks, one node at a time. Used by Replicas.
#ifndef SSI_NODE_HOSTING_REPLICA_SENDER_H_
#define SSI_NODE_HOSTING_REPLICA_SENDER_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// Owner:   Replicas.
// Threads: event loop thread only.
// Errors:  a node that fails is skipped in favor of the next. The response
//          lists the nodes that have a copy, and the last failure.
class ReplicaSender {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // Returns the other nodes that are up, in order of preference.
    std::function<std::vector<std::string>(const std::string& job)> nodes;
    std::function<void(const std::string& node, wire::Request request,
                       std::function<void(Result<wire::Response>)>)>
        ask;
  };

  // `home`: this node.
  ReplicaSender(std::string home, Hooks hooks)
      : home_(std::move(home)), hooks_(std::move(hooks)) {}

  void Copy(const wire::CopyRequest& wanted, Respond respond);

 private:
  struct Transfer;
  using Shared = std::shared_ptr<Transfer>;

  void Forget(const Shared& transfer);
  void NextNode(const Shared& transfer);
  void Begin(const Shared& transfer);
  void NextPart(const Shared& transfer);
  void End(const Shared& transfer);
  void Leave(const Shared& transfer, const std::string& failure);
  void Ask(const Shared& transfer, wire::ReplicaRequest request,
           std::function<void(const wire::ReplicaResponse&)> then);

  std::string home_;
  Hooks hooks_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_REPLICA_SENDER_H_
