// The configuration of ssid, and parsers for its option values. bin/ssid.cc
// fills it from the command line; the daemon and its components read it.
#ifndef SSI_NODE_OPTIONS_H_
#define SSI_NODE_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "node/hosting/hours.h"

namespace ssi {

constexpr const char* kDefaultListen = "0.0.0.0:7421";

// What happens to guests when this node's owner needs it.
enum class OwnerRule : std::uint8_t { kLeave, kFreeze, kShare };
// "leave", "freeze" or "share".
Result<OwnerRule> ParseOwnerRule(const std::string& text);

// The batch job in which the daemon runs.
struct AllocationOptions {
  std::string job;  // its id
  bool is_slurm = false;
  // In CLOCK_BOOTTIME; applies if the batch system cannot be asked.
  std::optional<std::chrono::nanoseconds> end;
  std::string pool;                 // the directory of a worker's pool
  std::chrono::nanoseconds idle{};  // after which home releases a worker

  [[nodiscard]] bool is_worker() const { return !pool.empty(); }
  [[nodiscard]] bool exists() const {
    return !job.empty() || end || is_worker();
  }
};

struct DaemonOptions {
  std::string name;  // default: the host's name
  std::string listen = kDefaultListen;
  // HOST:PORT at which other nodes reach this one, if different from `listen`.
  std::string advertise;
  std::vector<std::string> join;  // HOST:PORT of members
  bool discover = false;          // find nodes on the local network
  std::string key_path;           // default: DefaultKeyPath()
  bool foreground = false;
  // CPUs of this node, for clusters on one machine. Empty means all.
  std::vector<unsigned> cpus;
  std::vector<unsigned> home_cpus;  // for this node's jobs while at home
  // Memory size of the node, against which only its own processes count. 0
  // means the machine's.
  std::uint64_t memory_size = 0;
  double speed = 0;  // per CPU; 1 is the reference, 0 means measure
  // Limits for guests; 0 means unlimited.
  std::uint64_t memory = 0;        // per guest
  std::uint64_t guest_memory = 0;  // for all guests together
  unsigned max_guests = 0;
  Hours hours;
  OwnerRule owner = OwnerRule::kLeave;
  bool accept_guests = true;
  // Accept guests even if the seccomp filter is their only confinement
  // (remote/sandbox/sandbox_kind.h).
  bool weak_sandbox = false;
  std::string sandbox;  // the kind found to work, as in wire::NodeInfo
  // Also accept whole jobs, which run here with all of this user's permissions.
  bool accept_jobs = false;
  bool balance = true;  // balance this node's jobs
  bool adopt = false;   // also the user's other CPU-bound processes
  // Whatever computes leaves, even if it is idle. Unset: while it has a pool.
  std::optional<bool> login_node;
  // Nodes that terminate together with this one, such as those of one batch
  // job.
  std::vector<std::string> ends_with;
  AllocationOptions allocation;
  // Directories that all nodes share, with writes visible everywhere at once.
  std::vector<std::string> shared;
  std::vector<std::string> static_directories;  // the unchanging subset
  std::chrono::seconds grace{60};
  std::string log_moves;       // path of the migration log; empty: none
  std::uint16_t web_port = 0;  // web page and /metrics; 0: any, on demand
  int ready_fd = -1;           // receives the line "PID ADDRESS" when ready
};

// Parses a list such as "0,2-3". Fails with kInvalid if it is malformed.
Result<std::vector<unsigned>> ParseCpuList(const std::string& text);
std::string FormatCpuList(const std::vector<unsigned>& cpus);

}  // namespace ssi

#endif  // SSI_NODE_OPTIONS_H_
