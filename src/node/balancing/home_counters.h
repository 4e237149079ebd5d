#ifndef SSI_NODE_BALANCING_HOME_COUNTERS_H_
#define SSI_NODE_BALANCING_HOME_COUNTERS_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "balancer/call_rates.h"
#include "base/clock.h"

namespace ssi {

// What /proc has counted of a process so far, as far as it tells how the
// process would fare away. Zeros where it is gone.
struct HomeCounters {
  Nanos cpu{};
  Nanos system{};               // of that
  std::uint64_t transfers = 0;  // reads and writes, with those of
  std::uint64_t bytes = 0;      // children that have ended
  // Of its open files, pipes and sockets: the part that it could use away, too,
  // because they are in `shared`. What it reads and writes is taken to be so.
  double shared = 0;
  std::uint64_t waits = 0;  // of a process with one thread
  std::uint64_t faults = 0;
  std::uint64_t child_faults = 0;  // of children that have ended
  std::uint64_t pids = 0;          // the number that was given last, to anybody

  // `shared`: folders that all nodes see.
  static HomeCounters Read(pid_t pid,
                           const std::vector<std::string>& shared = {});
};

// nice(2) of a process; 0 where it is gone.
int NiceOf(pid_t pid);

// The number that was given last, to any process or thread; 0: not known.
std::uint64_t LastPid();

// What the process has done since `before`. `children`: that were seen to be
// new; those that lived for a moment are found by the page faults that their
// parent got from them.
balancer::HomeCounts Since(const HomeCounters& before, const HomeCounters& now,
                           Nanos time, std::uint64_t children);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_HOME_COUNTERS_H_
