// Runs one direct task under a relay, so that it can be saved on this node and
// resumed on another. Used by SavedRun (tasks/runs).
#ifndef SSI_TASKS_RELAY_TASK_RELAY_H_
#define SSI_TASKS_RELAY_TASK_RELAY_H_

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/restart/verdict.h"
#include "checkpoint/save_cost.h"

namespace ssi {

// A node that shuts down may signal a task this long before its host.
inline constexpr Nanos kShutdownSkew = std::chrono::milliseconds(250);

// Owner:   a child subreaper, which has one thread during Start(). Destruction
//          kills the task.
// Threads: event loop thread only. Hooks run from the loop.
class TaskRelay {
 public:
  // The bytes that the task has read from fd 0 and written to fds 1 and 2.
  using StreamOffsets = std::array<std::uint64_t, 3>;

  // When a task that has checkpoints starts from its beginning.
  enum class StartOver : std::uint8_t {
    kIfSafe,  // and it can never resume; see checkpoint/restart/start_over.h
    kNever,
    kNow,
  };

  struct Spec {
    std::vector<std::string> command;      // found in the PATH of `environment`
    std::vector<std::string> environment;  // TMPDIR defaults to /tmp
    std::vector<unsigned> cpus;  // its affinity; empty: that of the caller
    // Borrowed during Start(). Pipes, except that fd 0 may be /dev/null. The
    // last two may be the same.
    std::array<int, 3> streams{};
    // The directory is this task's alone, and is created at its first
    // checkpoint. The task resumes from there if it has a checkpoint.
    CheckpointOptions checkpoints;
    StartOver start_over = StartOver::kIfSafe;
    std::string programs;  // for the saved programs of all tasks of the batch
    // Stay the real ones, even below the task's private /tmp.
    std::vector<std::string> real_directories;
    // The node's directory for the private files; empty: its TMPDIR.
    std::string storage;
    // Further private directories. A resumed task keeps those that it had.
    std::vector<std::string> scratch_mounts;
    std::vector<std::string> new_directories;  // within the private ones
    // On the node's own disks; saved like private files if the task creates
    // them.
    std::vector<std::string> own_paths;
    // Its private directories show the node's entries, and LeaveFiles() works.
    bool uses_node_directories = false;
    std::string user;                   // the user's name
    std::set<std::string> named_paths;  // it does not resume without these
    // Each of `new_directories` that stands for one with another path.
    std::map<std::string, std::string> scratch_origins;
    // Files of the node, each with the one that is mounted over it.
    std::map<std::string, std::string> replaced_files;
    // Its listener on this port may move, although it has clients from outside.
    // A resumed task keeps the one that it had.
    std::uint16_t port = 0;
    bool serves_containers = false;  // see tasks/containers
    // Or else it is neither traced nor recorded before its first checkpoint.
    bool takes_checkpoint_zero = false;
    // Of a submitted job. The last tells of work that is repeated or undone.
    std::vector<std::string> logs;
    // Lines for that log when it resumes, unless they would split one of its
    // own.
    std::string resume_notice;
    // If set, the command reads this file and appends to `logs`, in place of
    // its `streams`.
    std::string input;
    bool empties_logs = false;  // whenever the command starts
    // Once it is traced; see supervisor/tracer/signal_shield.h.
    bool is_shielded = false;
    const std::atomic<bool>* hold = nullptr;
  };

  struct End {
    enum class Kind : std::uint8_t {
      kExited,
      kSaved,  // and stopped
      kUnfit,  // it cannot resume here and now; its checkpoints stay
      kError,
    };
    Kind kind = Kind::kExited;
    int wait_status = 0;
    std::string reason;
    RestartVerdict verdict = RestartVerdict::kTryAnotherNode;  // of kUnfit
  };

  struct Hooks {
    // The task runs, from these offsets. Its pipes are not served before.
    std::function<void(const StreamOffsets&)> on_started;
    // The task is frozen for a checkpoint. The owner empties all three pipes
    // and makes the output durable. An error fails the checkpoint.
    std::function<Result<StreamOffsets>()> settle_streams;
    // The task runs on after settle_streams.
    std::function<void()> on_thawed;
    std::function<void(unsigned number)> on_checkpoint;
    // A periodic checkpoint has failed, or would.
    std::function<void(const std::string& reason)> on_checkpoint_failed;
    // For the user: that it cannot be saved, and other warnings.
    std::function<void(const std::string&)> on_unsavable;
    std::function<void(const std::string&)> on_notice;
    std::function<void(const std::string&)> on_detail;  // for -v
    // Once and last, when no process of the task is left.
    std::function<void(const End&)> on_ended;
  };

  // Returns why this node cannot save tasks at all, if so.
  static Status CheckSupport();

  // The task inherits the working directory, umask and limits.
  static Result<std::unique_ptr<TaskRelay>> Start(Loop& loop, const Spec& spec,
                                                  Hooks hooks);

  virtual ~TaskRelay() = default;

  enum class When : std::uint8_t { kNow, kInTurn };  // see save_turn.h

  // The task runs on. `done` gets the checkpoint's number, unless on_ended
  // comes first.
  virtual void Checkpoint(std::function<void(const Result<unsigned>&)> done,
                          When when) = 0;
  void Checkpoint(std::function<void(const Result<unsigned>&)> done) {
    Checkpoint(std::move(done), When::kNow);
  }
  // Either on_ended follows, or `failed` does and the task runs on. A task that
  // is still being restored ends as kSaved at once, without on_started.
  virtual void SaveAndStop(std::function<void(const Error&)> failed) = 0;

  // As CheckpointOptions::reconnects, for a task that runs.
  virtual void AllowReconnects() = 0;

  // Returns the task's own processes by the node's pids, its command first.
  [[nodiscard]] virtual std::vector<pid_t> Processes() const = 0;
  // Of the latest checkpoint.
  [[nodiscard]] virtual const checkpoint::SaveCost& cost() const = 0;
  // Where the listener for Spec::port is on this node.
  [[nodiscard]] virtual std::uint16_t port() const = 0;
  // Whether this start has given up its checkpoints.
  [[nodiscard]] virtual bool HasStartedOver() const = 0;
  // Whether Spec::resume_notice is in the log.
  [[nodiscard]] virtual bool HasToldOfResume() const = 0;
  // Whether this start began at checkpoint zero.
  [[nodiscard]] virtual bool HasCheckpointZero() const = 0;
  // Whether no SIGTERM from its node can have reached it since it became
  // traced.
  [[nodiscard]] virtual bool IsShielded() const = 0;
  [[nodiscard]] virtual bool HasPendingSigterm() const = 0;
  // The bytes in its /tmp, /var/tmp and /dev/shm; too few if it has many files.
  [[nodiscard]] virtual std::uint64_t PrivateFileSize() const = 0;
  // Kills the task, even while it is being saved or restored. It ends as
  // kExited,
  // by SIGKILL unless its command has exited before.
  virtual void Kill() = 0;
  // Call after on_ended, unless the task will go on. Moves its private files to
  // the node's directories, if it uses those. Returns notices for the user.
  virtual Result<std::vector<std::string>> LeaveFiles() = 0;

  // The owner reaps all its children, and reports the end of this one.
  [[nodiscard]] virtual pid_t child() const = 0;
  virtual void OnChildExited(int wait_status) = 0;
};

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_TASK_RELAY_H_
