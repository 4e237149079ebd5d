// The home halves of life calls: what the agent of a thread makes of them.
#ifndef SSI_HOME_CALLS_LIFE_JOBS_H_
#define SSI_HOME_CALLS_LIFE_JOBS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "home_calls/agent_jobs.h"
#include "process/signals/signal_state.h"
#include "proto/session.pb.h"

namespace ssi {

// A number, or -errno.
using LifeDone = std::function<void(std::int64_t result)>;

// A new thread or process of the stand-in, by clone3. It begins with all
// signals blocked: one that came before it would end the call, and again the
// next time.
struct NewTaskCall {
  std::uint64_t flags = 0;  // what it shares
  int exit_signal = 0;
};
// `pid_fd`: its descriptor, where `flags` ask for one.
using NewTaskDone = std::function<void(std::int64_t result, int pid_fd)>;
std::unique_ptr<AgentJob> NewTaskJob(const NewTaskCall& call,
                                     const ThreadSignals& signals,
                                     NewTaskDone made);

// The thread ends by it.
std::unique_ptr<AgentJob> EndThreadJob(int code);

// The process executes another program: `failed` comes where it does not. Its
// signals wait meanwhile: all are blocked, which the new program starts with.
// kProtocol for what does not fit together.
Result<std::unique_ptr<AgentJob>> ExecuteJob(const wire::Execute& call,
                                             const ThreadSignals& signals,
                                             LifeDone failed);

// Calls that point to nothing, as they are.
using CallsMade = std::function<void(std::span<const AgentCall>)>;
std::unique_ptr<AgentJob> CallsJob(std::vector<AgentCall> calls,
                                   CallsMade made);

}  // namespace ssi

#endif  // SSI_HOME_CALLS_LIFE_JOBS_H_
