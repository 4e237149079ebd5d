// CPU-bound mawk loops for the balancer tests, and queries for their location
// and hop count.
#ifndef SSI_TEST_CLUSTER_BALANCE_LOOPS_H_
#define SSI_TEST_CLUSTER_BALANCE_LOOPS_H_

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// Returns a mawk command that runs `rounds` steps and prints their sum.
std::string Loop(long rounds);
// Two loops, each with its own output file, as children of a shell. They exit
// with the shell.
Spawn TwoLoops(const Cluster& cluster, long rounds,
               std::vector<std::string> before);
// Returns the ssirun prefix of a command. `stats` names the --stats file.
std::vector<std::string> Ssirun(const std::string& stats = "");

struct Line {
  std::string pid;
  std::string where;
  int hops = 0;
};
// Returns the loops that `ssictl ps` lists at home.
std::vector<Line> Loops(const Cluster& cluster);
// Returns the pid of the only remote loop, or "".
std::string OneAway(const Cluster& cluster);
// Returns the number of hops to `node` in a --stats file.
int HopsTo(const Cluster& cluster, const std::string& stats,
           const std::string& node);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_BALANCE_LOOPS_H_
