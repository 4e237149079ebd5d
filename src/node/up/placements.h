// Sends processes that the user has placed back to their nodes after `ssictl
// up` has replaced daemons, which brings them home. The balancer would leave
// them there. Used by cluster_up.cc.
#ifndef SSI_NODE_UP_PLACEMENTS_H_
#define SSI_NODE_UP_PLACEMENTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/up/report.h"
#include "proto/control.pb.h"

namespace ssi::up {

class Placements {
 public:
  // Records the remote processes of each job in which the user has placed one,
  // since a forked child runs on its parent's node.
  static Placements Record();
  // Migrates those back that depended on a replaced daemon, and reports each
  // that stays at home.
  void Restore(Report& report) const;

 private:
  std::vector<wire::ProcessStatus> processes_;
  std::map<std::string, std::uint64_t> incarnations_;  // by node name
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_PLACEMENTS_H_
