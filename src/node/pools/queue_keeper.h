// Starts the process that serves a queue of ssibatch (src/tasks/queue), and
// starts it again until it has finished. A worker does so when it has lost its
// home.
#ifndef SSI_NODE_POOLS_QUEUE_KEEPER_H_
#define SSI_NODE_POOLS_QUEUE_KEEPER_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "process/procfs/process_handle.h"

namespace ssi {

// Owner:   Pools, or AllocationWatch.
// Threads: event loop thread only.
class QueueKeeper {
 public:
  // `arguments` follow `ssictl queue`.
  QueueKeeper(Loop& loop, std::vector<std::string> arguments)
      : loop_(loop), arguments_(std::move(arguments)), timer_(loop) {}

  // If the process runs, it is started once more after its end.
  void Start();
  // Calls `then` when it has exited, or after half a minute.
  void Stop(std::function<void()> then);
  [[nodiscard]] bool is_running() const { return watch_.has_value(); }

 private:
  enum class AfterExit : std::uint8_t { kRestartIfFailed, kRestart, kStop };

  void OnExit();

  Loop& loop_;
  std::vector<std::string> arguments_;
  pid_t pid_ = 0;
  ProcessHandle process_;
  UniqueFd
      output_;  // the daemon reaps all children, so a line tells of success
  std::optional<ExitWatch> watch_;
  AfterExit after_exit_ = AfterExit::kRestartIfFailed;
  std::function<void()> on_stopped_;
  Nanos pause_ = std::chrono::seconds(1);
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_POOLS_QUEUE_KEEPER_H_
