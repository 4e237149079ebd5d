// The processes of this user that no job has, as /proc shows them.
#ifndef SSI_NODE_ADOPTING_STRANGERS_H_
#define SSI_NODE_ADOPTING_STRANGERS_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "balancer/cpu_credit.h"

namespace ssi {

// Finds those of this user's processes that do something. Of each other one it
// reads a single file.
//
// Owner:   who adopts.
// Threads: the loop's.
class ActiveProcesses {
 public:
  // Since the last look.
  std::vector<balancer::CpuCredit::Sample> Look();

 private:
  std::map<pid_t, Nanos> used_;
};

// Why a program is not moved unless a person says so: somebody sits before it,
// and would wait for the network at each key. Known by what it does with its
// terminal, not by its name: a shell script may well compute.
std::optional<std::string> WhyLeftAlone(pid_t pid);

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_STRANGERS_H_
