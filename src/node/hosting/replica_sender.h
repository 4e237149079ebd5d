#ifndef SSI_NODE_HOSTING_REPLICA_SENDER_H_
#define SSI_NODE_HOSTING_REPLICA_SENDER_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// Copies checkpoints of this node's jobs to other nodes, part by part, one node
// after the other.
//
// Owner:   the daemon.
// Threads: the loop's.
// Errors:  a node that fails is left out and the next one tried; the response
//          says who has it, and the last failure.
class ReplicaSender {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // The other nodes that are up, the ones to be tried first at the front.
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
