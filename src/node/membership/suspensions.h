// Tracks the nodes that a batch system has frozen, so that this node's jobs do
// not take their silence for a loss.
#ifndef SSI_NODE_MEMBERSHIP_SUSPENSIONS_H_
#define SSI_NODE_MEMBERSHIP_SUSPENSIONS_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "proto/control.pb.h"

namespace ssi {

// There are three sources, of which the most recent wins: the node's
// announcements, the batch system's reports, and any later sign of life.
// Times are CLOCK_BOOTTIME.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class Suspensions {
 public:
  struct Hooks {
    // Returns nullptr for an unknown node.
    std::function<const wire::NodeInfo*(const std::string& node)> info;
    std::function<Nanos(const std::string& node)> last_heard;
    // Lists this node's jobs and batches.
    std::function<std::vector<std::string>()> jobs;
    std::function<void(const std::string& job, const wire::Suspension&)> tell;
    // Asks the batch system, and calls back only if it answers.
    std::function<void(const std::string& batch_job,
                       std::function<void(bool suspended)>)>
        query;
  };
  // A suspension that nothing confirms is believed for this long.
  static constexpr Nanos kUnconfirmedLimit = std::chrono::hours(24);

  Suspensions(Loop& loop, const Clock& clock, Hooks hooks);

  void OnAnnouncement(const wire::Suspension& suspension);
  // A pool reports its workers after each query, also those that are over.
  void OnBatchSystemReport(const std::string& node, bool suspended,
                           Nanos asked_at);
  // Sets NodeStatus.suspended, and adds the suspended nodes that are missing.
  void Mark(wire::NodesResponse& nodes) const;
  // Runs by itself, once a second.
  void Tick();

 private:
  struct Entry {
    wire::NodeInfo info;
    bool suspended = false;
    Nanos as_of{};
    Nanos next_query{};
    std::set<std::string> told;  // jobs
  };

  Entry& Set(const std::string& node, bool suspended, Nanos as_of);
  void TellJobs(Entry& entry) const;
  void QueryIfDue();

  const Clock& clock_;
  Hooks hooks_;
  Nanos started_;
  Nanos next_query_{};
  std::map<std::string, Entry> entries_;
  Timer timer_;
};

class ControlServer;
class Peers;

// Returns the hooks for a daemon, with squeue(1) as the batch system.
Suspensions::Hooks DaemonSuspensionHooks(Loop& loop, Peers& peers,
                                         ControlServer& control);

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_SUSPENSIONS_H_
