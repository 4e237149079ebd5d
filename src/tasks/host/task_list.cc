#include "tasks/host/task_list.h"

#include <algorithm>

#include "base/message_socket.h"
#include "process/procfs/processes.h"
#include "proto/states.h"

namespace ssi::tasks {

wire::GuestMessage TaskListOf(const HostedTasks& tasks,
                              const HostContext& context,
                              const wire::GuestSetup& node) {
  wire::GuestMessage message;
  auto& list = *message.mutable_processes();
  // The list must fit into one message.
  const std::size_t longest =
      MessageSocket::kMaxMessage / 3 / (tasks.size() + 1);
  for (const auto& [id, task] : tasks) {
    wire::ProcessStatus& process = *list.add_processes();
    process.set_pid(task->start().number());
    process.set_command(OneLine(task->start().script().substr(0, longest)));
    process.set_job(node.job());
    process.set_home(node.home());
    process.set_where(node.node());
    PutState(process, ProcessState::kDirect);
    process.set_guest(true);
    process.set_host_pid(static_cast<std::uint32_t>(task->child()));
    process.set_memory(context.in_allocation ? task->BytesToSave() : 0);
    wire::DirectTask& direct = *process.mutable_direct();
    direct.set_batch(context.setup.batch());
    direct.set_line(task->start().line_number());
    direct.set_cpus(std::max(context.setup.cpus(), 1U));
    direct.set_memory(context.setup.memory());
    direct.set_gpus(context.setup.gpus());
  }
  return message;
}

}  // namespace ssi::tasks
