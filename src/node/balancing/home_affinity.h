// Adjusts the CPU affinity (sched_setaffinity(2)) of processes at home when
// several nodes share one machine (`ssictl local up`). The daemon calls it with
// each process list that the balancer fetches.
#ifndef SSI_NODE_BALANCING_HOME_AFFINITY_H_
#define SSI_NODE_BALANCING_HOME_AFFINITY_H_

#include <sys/types.h>

#include <map>
#include <vector>

#include "proto/control.pb.h"

namespace ssi {

// While all processes are at home they may use the whole machine, so nothing is
// slower than without ssi. Once a process runs on another node, those at home
// are confined to this node's CPUs, because a guest gets little of a contended
// CPU (remote/sandbox/cpu_share.h).
//
// Owner:   the daemon.
// Threads: event loop thread only.
class HomeAffinity {
 public:
  using Cpus = std::vector<unsigned>;

  // `share` is this node's CPUs; `all` is the CPUs allowed when not confined.
  HomeAffinity(Cpus share, const Cpus& all)
      : share_(std::move(share)), needed_(share_ != all) {}

  // Updates the affinities. `processes` lists parents before children.
  void Look(const wire::ProcessesResponse& processes);

 private:
  Cpus share_;
  bool needed_;
  std::map<pid_t, Cpus> before_;  // original affinity of confined processes
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_HOME_AFFINITY_H_
