// Finds the children that a process forks during a visit home, through /proc.
// They would have been forked on its node, so Deputy sends them there.
#ifndef SSI_DEPUTY_VISIT_CHILDREN_H_
#define SSI_DEPUTY_VISIT_CHILDREN_H_

#include <sys/types.h>

#include <optional>
#include <set>
#include <vector>

#include "base/ids.h"

namespace ssi {

// Returns whether the process is alive and has not called exec since its fork.
bool RunsParentsProgram(HostPid pid);

class VisitChildren {
 public:
  // `earlier`: the children that were forked before the visit.
  void Begin(const std::vector<pid_t>& earlier) {
    known_.emplace(earlier.begin(), earlier.end());
  }
  void End() { known_.reset(); }
  // Returns each new child once, unless it has executed a program or is about
  // to: programs start at home. Returns none outside a visit.
  std::vector<HostPid> TakeNew(HostPid parent);

 private:
  std::optional<std::set<pid_t>> known_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_VISIT_CHILDREN_H_
