// Measures the CPU usage, syscall rate and memory growth of each process from
// the daemon's successive process lists and from /proc. Balancing uses the
// rates for the policy and for listings.
#ifndef SSI_NODE_BALANCING_PROCESS_METER_H_
#define SSI_NODE_BALANCING_PROCESS_METER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "balancer/call_rates.h"
#include "balancer/costs.h"
#include "balancer/data_affinity.h"
#include "base/clock.h"
#include "node/balancing/home_counters.h"
#include "proto/control.pb.h"

namespace ssi {

// The rates are per-second moving averages and restart at each exec.
//
// Owner:   Balancing.
// Threads: event loop thread only.
class ProcessMeter {
 public:
  struct Rates {
    double cpu = 0;     // CPUs in use
    double work = 0;    // runnable threads
    double calls = 0;   // syscalls forwarded home
    double growth = 0;  // memory growth in bytes
    double used = 0;    // CPU seconds of this program so far
    // The assigned node. A process that is at home for one syscall returns
    // there.
    std::string place{};
    Nanos came{};  // arrival time; 0 if it started there
    bool measured = false;
    balancer::CallRates call_rates{};
    balancer::DataAffinity data{};
  };
  struct Node {
    double crowd = 1;  // guest threads per available CPU; at least 1
    balancer::Costs costs;
  };
  using FindNode = std::function<Node(const std::string& name)>;

  // `shared` lists the directories that all nodes see.
  explicit ProcessMeter(const Clock& clock,
                        std::vector<std::string> shared = {})
      : clock_(clock), shared_(std::move(shared)) {}

  // Samples a complete process list and fills in the rates that listings show.
  void Look(wire::ProcessesResponse& processes, const FindNode& node);
  // Records that the process has migrated home, and not just for a syscall.
  void OnSentHome(std::int32_t pid);
  // Records that the process has waited for `node` under `ssictl mount`.
  void OnWaited(std::int32_t pid, const std::string& node,
                balancer::MountWait waited);
  // Returns nullptr if the process has not been listed yet.
  [[nodiscard]] const Rates* Find(const wire::ProcessStatus& process) const;

 private:
  // Counters at the last sample.
  struct Counted {
    Nanos at{};
    double cpu = 0;
    Nanos busy{};
    std::uint64_t calls = 0;
    std::uint64_t memory = 0;
    HomeCounters home;  // only while at home
  };
  // Counters of a remote process that home knows at once. Its node reports the
  // others later.
  struct ForwardingCounters {
    Nanos at{};
    std::uint64_t calls = 0;
    std::uint64_t returns = 0;
  };
  struct Known {
    std::string where;
    std::string state;
    std::uint64_t program = 0;
    double cpu_before = 0;       // CPU time before the last exec
    std::uint64_t children = 0;  // new since the last measurement
    Counted counted;
    ForwardingCounters asked;
    std::map<std::string, balancer::MountWait>
        mount_waits;  // since mount_sampled_at
    Nanos mount_sampled_at{};
    Rates rates;
    Nanos left{};  // when it last returned home for a syscall
    unsigned look = 0;
  };
  using Key = std::pair<std::string, std::int32_t>;  // job, pid at home

  static std::string AssignedNode(const wire::ProcessStatus& process, Nanos now,
                                  Known& known);
  [[nodiscard]] Counted Count(const wire::ProcessStatus& process,
                              Nanos now) const;
  void Begin(const wire::ProcessStatus& process, Nanos now, Known& known) const;
  static void Measure(const Counted& before, const Counted& now, bool home,
                      double crowd, Known& known);
  static void CountForwarded(const wire::ProcessStatus& process, Nanos now,
                             const balancer::Costs& costs, Known& known);
  static void SampleMountWaits(const wire::ProcessStatus& process, Nanos now,
                               Known& known);
  static bool IsNewProgram(const wire::ProcessStatus& process, Known& known);
  void CountChild(const wire::ProcessStatus& process);
  void SampleProcess(const wire::ProcessStatus& process, const FindNode& node);

  const Clock& clock_;
  std::vector<std::string> shared_;
  std::map<Key, Known> known_;
  unsigned looks_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_PROCESS_METER_H_
