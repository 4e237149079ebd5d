// Suggests --direct, once, when a plain `ssirun -q` keeps home busy while a
// node that shares its files is idle.
#ifndef SSI_TASKS_HOME_SUGGESTION_H_
#define SSI_TASKS_HOME_SUGGESTION_H_

#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "tasks/batch/batch.h"

namespace ssi::tasks {

// The first of `nodes` is home. Pure.
std::vector<std::string> IdleOtherNodes(const wire::NodesResponse& nodes);

// `near` is as in Options.
batch::NodeObserver MakeSuggestion(const std::vector<std::string>& near,
                                   Loop& loop, batch::Executor::Client& client);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_SUGGESTION_H_
