// The load balancing policy: decides which process should migrate to which
// node. These are pure functions without clock or I/O, and the caller supplies
// the randomness. Used by Balancing and the simulator.
#ifndef SSI_BALANCER_POLICY_H_
#define SSI_BALANCER_POLICY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "balancer/costs.h"
#include "balancer/data_affinity.h"
#include "base/clock.h"

namespace ssi::balancer {

// A node's latest reported state, plus the processes sent there since.
struct NodeView {
  std::string name;
  Nanos age{};  // of the loads
  // Average number of running or runnable threads.
  double runnable = 0;
  double owner = 0;   // the part that does not belong to ssi
  double guests = 0;  // the part from other home nodes, if known
  double cpus = 1;
  double speed = 1;  // per CPU; 1 is the reference CPU
  std::uint64_t memory_total = 0;
  std::uint64_t memory_free = 0;
  // Fraction of the time that some task waited for memory (PSI "some").
  double memory_pressure = 0;
  // Why the node accepts no processes; empty if it does. A home node is never
  // closed to its own processes.
  std::string closed{};
  bool keeps = false;   // the user has disabled migration from it
  bool shares = false;  // owner and guests share its CPUs evenly
  // Guests there see CPU features that home lacks. Code that they load may
  // select instructions that keep them from resuming at home.
  bool has_extra_cpu_features = false;
  Costs costs{};             // of the link between home and this node
  std::string allocation{};  // the batch job that it runs in, if any
  // Until it must begin to leave that; nullopt if it lasts as long as home.
  std::optional<Nanos> time_left{};
  bool is_login = false;   // whatever computes leaves, even if it is idle
  bool suspended = false;  // by the batch system
};

// A migratable process of one of this node's jobs.
struct ProcessView {
  std::int32_t pid = 0;
  std::string where;  // empty if not placed yet
  // Its contribution to the runnable threads of that node.
  double work = 0;
  // CPU time so far, which is also the default estimate of the remaining time:
  // half of the processes that have run for t run for another t (Harchol-Balter
  // and Downey, "Exploiting process lifetime distributions for dynamic load
  // balancing", 1997).
  Nanos used{};
  // Remaining CPU time according to earlier runs of the program
  // (program_stats.h).
  std::optional<Nanos> expected{};
  std::uint64_t memory = 0;  // bytes that a migration transfers
  // Memory requirement declared by the user. Its current node already accounts
  // for it.
  std::uint64_t need = 0;
  [[nodiscard]] std::uint64_t Needs() const { return std::max(memory, need); }
  double growth = 0;  // of `memory`, in bytes per second
  // Per second of CPU time: forwarded syscalls, bytes read and written, and
  // temporary returns home for home-only syscalls (mainly for starting
  // children).
  double home_calls = 0;
  double home_bytes = 0;
  double returns = 0;
  // If remote, the fraction of its time spent on round trips to home.
  double waiting = 0;
  std::optional<DataNode> data{};
  Nanos settled{};  // time on its current node
  // Nodes allowed besides home; empty allows all.
  std::vector<std::string> near{};
  std::vector<std::string> refused{};  // nodes that recently refused it
  int nice = 0;  // nice(2): sets its share of a contended CPU
  // Represents a whole job, which CRIU restores on the target and which then
  // forwards no syscalls.
  bool whole = false;
};

struct Settings {
  // Minimum speedup for a migration, so that noise in the loads triggers none.
  double min_gain = 1.15;
  // A process that waits for home for more than this fraction of its time
  // migrates without delay, and for a smaller speedup.
  double max_waiting = 0.05;
  // It returns to a login node only from this fraction on. It leaves one
  // only well below it, since an estimate at home cannot see all of its calls.
  double max_waiting_for_login = 0.5;
  double min_gain_when_waiting = 1.05;
  // Extra speedup required of a node with CPU features that home lacks.
  double extra_features_penalty = 1.5;
  // Observation time before the first migration, and after each migration.
  Nanos min_cpu_time = std::chrono::milliseconds(100);
  Nanos residence = std::chrono::seconds(2);
  // A whole job has a longer downtime per migration, by at least
  // min_whole_job_downtime.
  Nanos whole_job_residence = std::chrono::seconds(10);
  Nanos min_whole_job_downtime = std::chrono::milliseconds(250);
  double min_work = 0.3;
  // A process may exit right after it migrates. Limiting the memory transfer to
  // this fraction of its run time so far bounds the loss of any job.
  double max_transfer_fraction = 0.1;
  // Always allowed: any migration takes this long.
  Nanos always_allowed_transfer = std::chrono::milliseconds(50);
  // A node is short of memory if its usage exceeds the fraction
  // max_memory_usage, now or within memory_horizon. That takes precedence over
  // CPU load. A process smaller than the fraction min_memory_fraction does not
  // help by leaving.
  double max_memory_usage = 0.9;
  Nanos memory_horizon = std::chrono::seconds(3);
  double min_memory_fraction = 0.01;
  double memory_pressure = 0.2;
};

struct Choice {
  std::int32_t pid = 0;
  std::string from;
  std::string to;
  std::string why;  // human-readable, with figures
  // The process must leave for lack of memory, whatever the transfer costs.
  bool for_memory = false;
};

// The rating of a node for one process.
struct Candidate {
  std::string node;
  double cost = 0;     // marginal cost over all resources
  double speed = 0;    // expected; 1 is a dedicated reference CPU
  std::string closed;  // why not eligible; empty if eligible or current
};

// The verdict on one process, for display.
struct Finding {
  enum class Kind : std::uint8_t {
    kShouldMigrate,  // should migrate to `to`
    kIdle,           // uses hardly any CPU
    kYoung,          // has used too little CPU time so far
    kJustArrived,    // migrated recently
    kKept,           // the user has disabled migration from its node
    kBestHere,       // no node gains enough to justify a migration
  };
  std::int32_t pid = 0;
  Kind kind = Kind::kBestHere;
  std::string to;
  std::string why;
  std::vector<Candidate> nodes;  // the nodes considered, cheapest first
};

struct Decision {
  std::optional<Choice> choice;  // the most valuable migration
  std::vector<Finding> findings;
};

using Random = std::function<std::size_t(std::size_t below)>;

// Chooses at most one migration. `home` is the processes' home node.
// `random(n)` returns a number below n and breaks ties between nodes; otherwise
// all balancers deciding at the same moment would choose the same target.
//
// The target is chosen by marginal cost (Amir, Awerbuch, Barak, Borgstrom and
// Keren, "An opportunity cost approach for job assignment in a scalable
// computing cluster", 2000): cost is exponential in the utilization of each
// resource, so scarce resources are expensive. The process's own gain
// determines whether it migrates at all.
Decision Decide(const std::vector<NodeView>& nodes,
                const std::vector<ProcessView>& processes,
                const std::string& home, const Settings& settings,
                const Random& random);

// The choice of Decide without its findings. It skips the processes that cannot
// win, which lets the simulator run thousands of nodes.
std::optional<Choice> Choose(const std::vector<NodeView>& nodes,
                             const std::vector<ProcessView>& processes,
                             const std::string& home, const Settings& settings,
                             const Random& random);

// Returns the cheapest node for a process that has yet to start, using the same
// costs but with nothing to transfer. Prefers home in a tie, but a login node
// only if no other is open.
std::string Place(const std::vector<NodeView>& nodes,
                  const ProcessView& process, const std::string& home,
                  const Settings& settings, const Random& random);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_POLICY_H_
