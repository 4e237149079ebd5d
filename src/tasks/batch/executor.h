// The interface between a batch, which decides what runs and records the
// results, and whatever runs its lines: child processes, or task hosts on other
// nodes (src/tasks).
#ifndef SSI_TASKS_BATCH_EXECUTOR_H_
#define SSI_TASKS_BATCH_EXECUTOR_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "tasks/accounting/accounting.pb.h"
#include "tasks/batch/checkpoint_states.h"

namespace ssi::batch {

// One attempt at a line.
struct Task {
  std::uint64_t id = 0;       // from 1; stays the same under --resume
  std::uint32_t attempt = 0;  // the number of results recorded for `id` so far
  std::uint64_t line_number = 0;  // in the task file; 0 for a single command
  std::string line;
  // What its id for ssictl ends in. This is its line number, unless disBatch's
  // directives have made several tasks of one line.
  std::uint64_t serial = 0;

  [[nodiscard]] std::string Name() const {
    return line_number == 0 ? "the command"
                            : "line " + std::to_string(line_number);
  }
};

// Output that an executor has collected: bytes `begin` to `end` of the file
// `path`, if that is set, followed by `tail`. The batch prints it, and removes
// the file once the result is durable in its journal.
struct StoredOutput {
  std::string path;
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::string tail;
};

struct TaskResult {
  enum class Outcome : std::uint8_t {
    kExited,  // by itself, or by a signal that the batch did not send
    kTimedOut,
    kCancelled,       // with its whole batch
    kCancelledAlone,  // by `ssictl cancel`
    kError,           // it could not be run; `error` says why
  };
  Outcome outcome = Outcome::kExited;
  int wait_status = 0;
  std::string error;   // may also explain a signal
  std::string node;    // where it ended; empty: at home
  Nanos started_at{};  // CLOCK_REALTIME
  Nanos run_time{};
  std::array<StoredOutput, 2> output;  // stdout and stderr
};

// What a batch's journal, or a submitted job's record, keeps about checkpoints.
class RunRecord {
 public:
  virtual ~RunRecord() = default;

  // Tells the user.
  virtual void Say(const std::string& text) = 0;
  // Has the state that outlasts this process; empty if there is none. It is
  // synced, for the process that takes over.
  [[nodiscard]] virtual const std::string& run_directory() const = 0;
  virtual Status SetRunDirectory(const std::string& path) = 0;
  // Kept here too, since the run directory may be purged.
  [[nodiscard]] virtual CheckpointState CheckpointStateOf(
      std::uint64_t id) const = 0;
  virtual void SetCheckpointState(std::uint64_t id, CheckpointState state) = 0;
};

// Owner:   the batch.
// Threads: event loop thread only.
class Executor {
 public:
  // The batch, as its executor sees it. No method calls the executor back.
  class Client : public RunRecord {
   public:
    // Returns how many tasks Take() would return now.
    [[nodiscard]] virtual std::size_t Startable() const = 0;
    // The task counts as running until OnEnded() or PutBack().
    virtual std::optional<Task> Take() = 0;
    // Takes an attempt that an earlier ssirun began, whatever the limits.
    // Returns nullopt if its result is recorded or its line has been removed.
    virtual std::optional<Task> Reclaim(std::uint64_t id,
                                        std::uint32_t attempt) = 0;
    virtual void PutBack(std::uint64_t id) = 0;
    // Whether another attempt would follow this result.
    [[nodiscard]] virtual bool WillRetry(std::uint64_t id,
                                         const TaskResult& result) const = 0;
    virtual void OnEnded(std::uint64_t id, TaskResult result) = 0;
    // Starts no further attempt at a line. Returns its id, unless it has
    // finished. An executor that has taken it must end it as kCancelledAlone.
    virtual std::optional<std::uint64_t> CancelLine(std::uint64_t serial) = 0;

    // Cancels the batch, which exits with status 125.
    virtual void OnFailure(const Error& error) = 0;
    // Cancels the batch, which says `text` last and exits with `status`.
    virtual void Conclude(int status, const std::string& text) = 0;
    // Idle() may have become true.
    virtual void OnIdle() = 0;

    // Removes a file or an empty directory once the results so far are durable.
    virtual void RemoveWhenRecorded(const std::string& path) = 0;
  };

  virtual ~Executor() = default;

  // Called once, after the lines of a regular file have been queued.
  virtual Status Start() = 0;
  // Startable() may have changed.
  virtual void StartMore() = 0;
  // Sends `signal` to all processes of all tasks, which end as kCancelled. May
  // be repeated, as with SIGKILL.
  virtual void Cancel(int signal) = 0;
  // Passes on a signal that cancels nothing, such as SIGSTOP.
  virtual void Signal(int signal) = 0;
  // Called twice a second with the daemon's list, this node first.
  virtual void OnNodes(const Result<wire::NodesResponse>& nodes) = 0;

  // Returns how many tasks could run at once.
  [[nodiscard]] virtual std::size_t Capacity() const = 0;
  // Completes the batch's progress report, and may correct `running`.
  virtual void Describe(wire::BatchStatus& status) const = 0;
  // Adds what it knows of the task `record.key()`. It knows all from Take()
  // until OnEnded() returns.
  virtual void DescribeTask(std::uint64_t /*serial*/,
                            accounting::Task& /*record*/) {}
  // Returns whether nothing is left to wait for.
  [[nodiscard]] virtual bool Idle() = 0;
  // Called after the loop has stopped, if all results are durable in the
  // journal or there is no journal.
  virtual void Close() = 0;
};

using ExecutorFactory =
    std::function<std::unique_ptr<Executor>(Loop&, Executor::Client&)>;

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_EXECUTOR_H_
