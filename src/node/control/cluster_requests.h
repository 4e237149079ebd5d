#ifndef SSI_NODE_CONTROL_CLUSTER_REQUESTS_H_
#define SSI_NODE_CONTROL_CLUSTER_REQUESTS_H_

#include <functional>
#include <string>

#include "base/loop.h"
#include "node/membership/peers.h"
#include "proto/control.pb.h"

namespace ssi {

// What people ask on one node of another one, or of all: the cluster is one
// system to them, wherever they are logged in.
//
// A request may name the node that is to answer (Request.at): that daemon
// answers as if it had been asked there. Or it means all that are up: what
// comes within two seconds is put together, and a process that its home and its
// host both know is told as its home knows it. What only makes sense at a node
// itself, such as joining a cluster, is refused from others.
//
// Owner:   the daemon.
// Threads: the loop's.
class ClusterRequests {
 public:
  using Respond = std::function<void(wire::Response)>;
  // How this node answers for itself.
  using Answer = std::function<void(const wire::Request&, Respond)>;

  ClusterRequests(Loop& loop, Peers& peers, std::string self, Answer answer)
      : loop_(loop),
        peers_(peers),
        self_(std::move(self)),
        answer_(std::move(answer)) {}

  // Answers a request for another node, or for all; one for this node alone is
  // left to the caller.
  [[nodiscard]] bool Take(const wire::Request& request, const Respond& respond);
  // Whether another node may ask it here, for somebody there.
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
