// Reads the counters in /proc/PID/{stat,status,io,fd} that predict how a
// process would perform remotely. ProcessMeter turns them into
// call rates (balancer/call_rates.h).
#ifndef SSI_NODE_BALANCING_HOME_COUNTERS_H_
#define SSI_NODE_BALANCING_HOME_COUNTERS_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "balancer/call_rates.h"
#include "base/clock.h"

namespace ssi {

// Cumulative counters of a process; all zero if it no longer exists.
struct HomeCounters {
  Nanos cpu{};
  Nanos system{};               // kernel part of `cpu`
  std::uint64_t transfers = 0;  // reads and writes, also of reaped children
  std::uint64_t bytes = 0;      // bytes transferred by them
  // Fraction of its open files, pipes and sockets that are in shared
  // directories and thus usable remotely. Its I/O is assumed to split the same
  // way.
  double shared = 0;
  std::uint64_t waits = 0;  // only for single-threaded processes
  std::uint64_t faults = 0;
  std::uint64_t child_faults = 0;  // of reaped children
  std::uint64_t pids = 0;          // last pid allocated, system-wide

  // `shared` lists the directories that all nodes see.
  static HomeCounters Read(pid_t pid,
                           const std::vector<std::string>& shared = {});
};

// Returns the nice value of a process, or 0 if it no longer exists.
int NiceOf(pid_t pid);

// Returns the activity since `before`. `children` counts the new children that
// were observed; short-lived ones are inferred from the parent's count of child
// page faults.
balancer::HomeCounts Since(const HomeCounters& before, const HomeCounters& now,
                           Nanos time, std::uint64_t children);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_HOME_COUNTERS_H_
