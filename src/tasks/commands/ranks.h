// Starts the processes of a step, passes signals on to them, and waits for
// them.
#ifndef SSI_TASKS_COMMANDS_RANKS_H_
#define SSI_TASKS_COMMANDS_RANKS_H_

#include <array>

#include "tasks/commands/own_job.h"

namespace ssi::tasks {

struct Rank {
  unsigned number = 0;
  Words command;
  Environment environment;
  std::array<std::string, 3> files{};  // for its standard streams; "": ours
  std::string label{};                 // for its lines of output
};

struct RankRules {
  bool kills_on_failure = false;
  unsigned time_limit = 0;  // seconds
};

// Returns the highest exit status, with 128 + N for signal N.
Result<int> RunRanks(const std::vector<Rank>& ranks, RankRules rules);

// Replaces this process, unless the rank has a label.
Result<int> BecomeRank(const Rank& rank);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_RANKS_H_
