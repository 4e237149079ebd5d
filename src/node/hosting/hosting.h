// The node's policy as a host. Measures its load twice a second, enforces the
// limits on guests, and evicts or freezes them when the owner needs the node.
// The daemon advertises the resulting load to the cluster.
#ifndef SSI_NODE_HOSTING_HOSTING_H_
#define SSI_NODE_HOSTING_HOSTING_H_

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "balancer/owner_priority.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/routine_timer.h"
#include "node/hosting/guest_hosts.h"
#include "node/hosting/guest_slots.h"
#include "node/hosting/load_meter.h"
#include "node/hosting/task_hosts.h"
#include "node/options.h"
#include "proto/control.pb.h"

namespace ssi {

// Returns the private memory of `heads` and their descendants.
std::uint64_t MemoryOfTrees(const std::vector<pid_t>& heads);

// The load comprises the runnable threads, the owner's share of them, and
// memory, within the cgroup limits.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class Hosting {
 public:
  struct Hooks {
    // Returns whether any balancer uses this node's load. Scanning every thread
    // of the machine is expensive.
    std::function<bool()> wanted;
    // Returns the roots of this node's jobs: home supervisors and adopted
    // processes.
    std::function<std::vector<pid_t>()> heads;
    // Returns the user's settings for the balancers (balancer/switches.h).
    std::function<std::uint32_t()> switches;
    // Returns the memory that this node's jobs have declared but not yet used.
    std::function<std::uint64_t()> promised;
    // As in TaskLimits.
    std::function<std::string(const std::string& home)> closed_to;
  };

  Hosting(Loop& loop, const Clock& clock, const DaemonOptions& options,
          GuestHosts& guests, TaskHosts& tasks, Hooks hooks);

  [[nodiscard]] wire::NodeLoad Load();
  // Passes the current limits to GuestHosts and TaskHosts.
  void SetLimits();
  // Returns whether departing processes may retain pages here
  // (migration/memory/retained_pages.h).
  [[nodiscard]] bool HasSpareMemory() const;
  // Answers another node's daemon.
  wire::SlotsResponse LeaseSlots(const wire::SlotsRequest& request);
  // The CPUs that this node's jobs have together while others run elsewhere.
  [[nodiscard]] unsigned HomeCpus() const;
  // Measures what a process may still allocate, also within its own cgroup.
  [[nodiscard]] std::uint64_t MemoryFreeFor(pid_t pid) const;

 private:
  void Later();
  void Look();
  void ReadMemory();
  void SetTaskLimits(const std::string& closed);
  [[nodiscard]] balancer::Resources LargestSlot() const;
  [[nodiscard]] balancer::Resources SlotCapacity() const;
  [[nodiscard]] std::uint64_t MemoryForGuests() const;
  // Counts direct tasks too.
  [[nodiscard]] unsigned GuestCount() const;
  void EnforceOwnerPriority();
  void EnforceMemoryLimit();
  [[nodiscard]] std::uint32_t Switches();
  [[nodiscard]] std::uint64_t MemoryLeft() const;

  const Clock& clock_;
  const DaemonOptions& options_;
  GuestHosts& guests_;
  TaskHosts& tasks_;
  Hooks hooks_;
  GuestSlots slots_;
  RoutineTimer timer_;
  LoadMeter meter_;
  balancer::OwnerPriority owner_;
  double speed_ = 1;
  double cpus_ = 1;
  unsigned task_cpus_ = 1;   // whole CPUs within the cgroup's quota
  unsigned owner_room_ = 0;  // CPUs that the owner leaves; 0: all
  std::uint64_t memory_total_ = 0;
  std::uint64_t memory_free_ = 0;
  double cpu_pressure_ = 0;
  double memory_pressure_ = 0;
  unsigned guest_limit_ = 0;  // from options and owner load; 0: no limit
  Nanos asked_{};             // time of the last eviction request
  bool frozen_ = false;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_HOSTING_H_
