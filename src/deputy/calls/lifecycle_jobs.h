// Agent jobs for lifecycle calls. The stand-in executes clone3(2), exit(2) or
// execve(2) before the remote does, so that pids and errors are those of the
// home kernel. Used by deputy/deputy_lifecycle.cc and HomeThreads.
#ifndef SSI_DEPUTY_CALLS_LIFECYCLE_JOBS_H_
#define SSI_DEPUTY_CALLS_LIFECYCLE_JOBS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "deputy/calls/agent_jobs.h"
#include "process/signals/signal_state.h"
#include "proto/session.pb.h"

namespace ssi {

// Receives the syscall's return value, or -errno.
using LifecycleDone = std::function<void(std::int64_t result)>;

// Arguments for creating a thread or child of the stand-in with clone3(2). All
// signals are blocked meanwhile, and in the new task: a pending signal would
// abort the call, and every retry.
struct NewTaskCall {
  std::uint64_t flags = 0;  // CLONE_*
  int exit_signal = 0;
};
// `pid_fd` is the new task's pidfd, if `flags` has CLONE_PIDFD.
using NewTaskDone = std::function<void(std::int64_t result, int pid_fd)>;
std::unique_ptr<AgentJob> NewTaskJob(const NewTaskCall& call,
                                     const ThreadSignals& signals,
                                     NewTaskDone made);

// Kills and reaps a child from NewTaskJob() that the program will never see. It
// would otherwise stay in its first ptrace stop, with its parent's files open.
void DiscardNewChild(HostPid child);

// Returns a job that makes the thread exit.
std::unique_ptr<AgentJob> EndThreadJob(int code);

// Returns a job that executes another program; `failed` is called if that
// fails. All signals are blocked meanwhile, and the new program starts with
// that mask. Fails with kProtocol if `call` is inconsistent.
Result<std::unique_ptr<AgentJob>> ExecuteJob(const wire::Execute& call,
                                             const ThreadSignals& signals,
                                             LifecycleDone failed);

// CallsJob() executes syscalls without pointer arguments, verbatim.
using CallsMade = std::function<void(std::span<const AgentCall>)>;
std::unique_ptr<AgentJob> CallsJob(std::vector<AgentCall> calls,
                                   CallsMade made);

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_LIFECYCLE_JOBS_H_
