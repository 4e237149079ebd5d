#ifndef SSI_NODE_BALANCING_HOME_SHARE_H_
#define SSI_NODE_BALANCING_HOME_SHARE_H_

#include <sys/types.h>

#include <map>
#include <vector>

#include "proto/control.pb.h"

namespace ssi {

// On a node that is a part of the machine (`ssictl local up`), programs may use
// all of the machine while everything is at home: so nothing is slower than
// without ssi. As soon as one computes on another part, those at home keep to
// theirs: a guest gets little of a CPU that others want too
// (remote/sandbox/cpu_share.h).
//
// Owner:   the daemon.
// Threads: the loop's.
class HomeShare {
 public:
  using Cpus = std::vector<unsigned>;

  // `share`: the node's own; `all`: those that its programs may use else.
  HomeShare(Cpus share, const Cpus& all)
      : share_(std::move(share)), needed_(share_ != all) {}

  // At the list of this node's processes, parents first.
  void Look(const wire::ProcessesResponse& processes);

 private:
  Cpus share_;
  bool needed_;
  std::map<pid_t, Cpus> before_;  // of those that keep to it: what they had
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_HOME_SHARE_H_
