// Decides which daemons get the --port and --ssid of an `ssictl up`, and what
// is saved if a host rejects them. Pure. Used by cluster_up.cc.
#ifndef SSI_NODE_UP_CLUSTER_PLAN_H_
#define SSI_NODE_UP_CLUSTER_PLAN_H_

#include <vector>

#include "node/up/daemon_options.h"
#include "node/up/saved_cluster.h"

namespace ssi::up {

class ClusterPlan {
 public:
  // `given` applies to the hosts in `named`, or to all nodes if there are none.
  ClusterPlan(SavedCluster saved, std::vector<Host> named,
              DaemonSettings given);

  [[nodiscard]] SavedCluster& cluster() { return cluster_; }
  [[nodiscard]] OptionSource SourceFor(const Host& host) const;
  [[nodiscard]] OptionSource source_for_home() const { return home_source_; }
  // Whether the local node lacks a cluster-wide option that was given.
  [[nodiscard]] bool LeavesHomeBehind() const;
  // Returns the state to save before the logins. It has no untried settings for
  // running daemons, and lets `ssictl down` clean up after an interrupted run.
  [[nodiscard]] SavedCluster Provisional();
  // Withdraws the given settings from `host`, and from hosts added later. A new
  // host has no others, and without them it might start without its limits, so
  // it is removed.
  void Reject(const Host& host);

 private:
  [[nodiscard]] bool AppliesTo(const Host& host) const;
  void Apply(DaemonSettings& settings) const;

  SavedCluster before_;
  SavedCluster cluster_;
  std::vector<Host> named_;
  DaemonSettings given_;
  OptionSource home_source_ = OptionSource::kSaved;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_CLUSTER_PLAN_H_
