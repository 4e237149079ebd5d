// Graceful shutdown of a set of nodes: sends each a leave request through the
// local ssid. Used by cluster_down.cc and slurm_down.cc.
#ifndef SSI_NODE_UP_LEAVE_ALL_H_
#define SSI_NODE_UP_LEAVE_ALL_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "proto/control_link.h"

namespace ssi::up {

// Waits until the nodes have sent their guests home and left.
//
// Owner:   `ssictl down`.
// Threads: event loop thread only.
class LeaveAll {
 public:
  struct Hooks {
    // `lost` describes, for the user, the processes that failed to go home.
    std::function<void(const std::string& node,
                       const std::vector<std::string>& lost)>
        on_left;
    // `stayed` lists the nodes that were unreachable or did not leave.
    std::function<void(const std::set<std::string>& stayed)> on_end;
  };

  LeaveAll(Loop& loop, std::set<std::string> nodes, double limit_seconds,
           Hooks hooks);

  [[nodiscard]] std::string Progress() const;

 private:
  void Ask(const std::string& node);
  void PollNodes();
  void OnNodes(const Result<wire::Response>& response);
  void Gone(const std::string& node, const std::vector<std::string>& lost);
  void GiveUp(const std::string& node);
  void EndIfComplete();

  const double limit_seconds_;
  Hooks hooks_;
  std::set<std::string> remaining_;  // nodes that have yet to leave
  std::set<std::string> stayed_;
  std::set<std::string> silent_;  // nodes that were down at the last poll
  proto::ControlLink link_;
  Timer poll_timer_;
  Timer limit_;
  Later later_;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_LEAVE_ALL_H_
