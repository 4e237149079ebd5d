// Forwards control requests to another node or to all nodes, so that users see
// one system wherever they are logged in. The daemon offers it every request
// before handling the request locally.
#ifndef SSI_NODE_CONTROL_CLUSTER_REQUESTS_H_
#define SSI_NODE_CONTROL_CLUSTER_REQUESTS_H_

#include <functional>
#include <string>

#include "base/loop.h"
#include "node/membership/peers.h"
#include "proto/control.pb.h"

namespace ssi {

// If a request names a node (Request.at), that node's daemon answers as if it
// had been asked locally. If it addresses all nodes, the responses that arrive
// within two seconds are merged; a process listed by both its home node and its
// host is shown as home reports it. Requests that only make sense locally, such
// as joining a cluster, are not accepted from other nodes.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class ClusterRequests {
 public:
  using Respond = std::function<void(wire::Response)>;
  // Answers a request on this node.
  using Answer = std::function<void(const wire::Request&, Respond)>;

  ClusterRequests(Loop& loop, Peers& peers, std::string self, Answer answer)
      : loop_(loop),
        peers_(peers),
        self_(std::move(self)),
        answer_(std::move(answer)) {}

  // Handles a request for another node or for all nodes. Returns false if the
  // request is only for this node and thus left to the caller.
  [[nodiscard]] bool Take(const wire::Request& request, const Respond& respond);
  // Returns whether another node may forward this request here.
  static bool MayComeFromPeers(const wire::Request& request);

 private:
  struct Gathering;

  void Relay(const wire::Request& request, const Respond& respond);
  void Gather(const wire::Request& request, const Respond& respond);

  Loop& loop_;
  Peers& peers_;
  std::string self_;
  Answer answer_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CLUSTER_REQUESTS_H_
