// Lists a host's tasks for its node's daemon, which shows them and derives from
// their sizes when to leave its allocation.
#ifndef SSI_TASKS_HOST_TASK_LIST_H_
#define SSI_TASKS_HOST_TASK_LIST_H_

#include "proto/control.pb.h"
#include "tasks/host/eviction.h"

namespace ssi::tasks {

wire::GuestMessage TaskListOf(const HostedTasks& tasks,
                              const HostContext& context,
                              const wire::GuestSetup& node);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_TASK_LIST_H_
