#ifndef SSI_NODE_HOSTING_HOSTING_H_
#define SSI_NODE_HOSTING_HOSTING_H_

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "balancer/owner.h"
#include "base/clock.h"
#include "base/loop.h"
#include "node/hosting/guest_hosts.h"
#include "node/hosting/load_meter.h"
#include "node/options.h"
#include "proto/control.pb.h"

namespace ssi {

// What this node is to the others: measures its load twice a second, has guests
// keep to its limits, and puts its owner before them.
//
// The load: threads that compute or wait for a CPU, those of them that are the
// owner's, memory, and what control groups leave.
//
// Owner:   the daemon.
// Threads: the loop's.
class Hosting {
 public:
  struct Hooks {
    // Whether anybody balances by this node's load: looking at each thread of
    // the machine costs.
    std::function<bool()> wanted;
    // Of this node's jobs: home supervisors, and what was adopted.
    std::function<std::vector<pid_t>()> heads;
    // What persons let the balancers do: bits of balancer/switches.h.
    std::function<std::uint32_t()> switches;
    // Memory that this node's own jobs will need here yet.
    std::function<std::uint64_t()> promised;
  };

  Hosting(Loop& loop, const Clock& clock, const DaemonOptions& options,
          GuestHosts& guests, Hooks hooks);

  [[nodiscard]] wire::NodeLoad Load();
  // Tells the guests' hosts what holds now.
  void SetLimits();
  // Whether processes that leave may leave pages here (process/memory/retained_pages.h).
  [[nodiscard]] bool HasSpareMemory() const;

 private:
  void Later();
  void Look();
  void ReadMemory();
  void PutOwnerFirst();
  void KeepMemory();
  [[nodiscard]] std::uint32_t Switches();
  [[nodiscard]] std::uint64_t MemoryLeft() const;

  const Clock& clock_;
  const DaemonOptions& options_;
  GuestHosts& guests_;
  Hooks hooks_;
  Timer timer_;
  LoadMeter meter_;
  balancer::OwnerFirst owner_;
  double speed_ = 1;
  double cpus_ = 1;
  std::uint64_t memory_total_ = 0;
  std::uint64_t memory_free_ = 0;
  double cpu_pressure_ = 0;
  double memory_pressure_ = 0;
  unsigned most_guests_ = 0;  // by the options and the owner; 0: no limit
  Nanos asked_{};             // guests to go, last
  bool frozen_ = false;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_HOSTING_H_
