// One start of a direct task on this node: its processes, streams and time
// limit, until its end is recorded.
#ifndef SSI_TASKS_HOST_HOSTED_TASK_H_
#define SSI_TASKS_HOST_HOSTED_TASK_H_

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checkpoint/restart/saved_task.h"
#include "proto/control.pb.h"
#include "tasks/batch/inspect.pb.h"
#include "tasks/host/host_context.h"
#include "tasks/host/input_pipe.h"
#include "tasks/host/output_pipe.h"
#include "tasks/relay/task_relay.h"
#include "tasks/runs/reap_children.h"
#include "tasks/runs/saved_run.h"
#include "tasks/runs/self_saving_run.h"

namespace ssi::tasks {

inline constexpr const char* kNodeShutsDown = "its node is shutting down";

// Owner:   TaskHost.
// Threads: event loop thread only.
class HostedTask {
 public:
  enum class State : std::uint8_t {
    kStarting,  // or being restored
    kRunning,
    kExited,  // its command has; waits for its other processes
    kOver,
  };

  // `on_over` must record the event. It may not destroy this object.
  HostedTask(HostContext& context, StartTask start,
             std::function<void(const TaskEvent&)> on_over);

  void Start(const wire::Slot& slot);
  void OnCommand(const TaskCommand& command);
  void OnHomeGone();
  // `peak_memory` is that of its largest process.
  void OnChildExited(const ReapedChild& child);

  // `failed` is called if the task runs on.
  void SaveAndStop(const std::string& reason,
                   const std::function<void()>& failed);
  // Kills the task, which then starts again elsewhere.
  void Interrupt(const std::string& reason);
  // Does so if the task may have seen its node's SIGTERM. Neither its state nor
  // its exit status is to be trusted then.
  void InterruptIfSignalled();
  // Under --requeue: signals the task, which then runs again whatever its
  // status.
  void GiveNotice(const std::string& reason);
  // Under --requeue: the task has saved itself.
  void Requeue();
  // For each process that may have been one of this task's.
  void CountWrites(const ReapedChild& process);
  // Call every second in an allocation.
  void Tick();

  // Returns the pipes that its background processes still hold.
  std::array<UniqueFd, 2> ReleasePipes();

  [[nodiscard]] TaskUsage Usage() const;
  // Answers `ssictl logs`.
  [[nodiscard]] OutputAnswer ReadOutput(const OutputQuery& query) const;
  // Its own processes, with its command first.
  [[nodiscard]] std::vector<pid_t> Tree() const;
  // Its memory and private files.
  [[nodiscard]] std::uint64_t BytesToSave() const;
  // How long a checkpoint of that many bytes would take now.
  [[nodiscard]] Nanos TimeToSave(std::uint64_t bytes) const;
  // The CPU time that it has used since its last checkpoint.
  [[nodiscard]] double UnsavedCpuSeconds() const {
    return Usage().cpu_seconds() - saved_cpu_seconds_;
  }
  [[nodiscard]] Nanos Age() const { return context_.clock.Now() - began_; }
  [[nodiscard]] bool IsRunning() const { return state_ == State::kRunning; }
  // By ssi, rather than of its own accord.
  [[nodiscard]] bool IsBeingStopped() const {
    return stops_asked_ > 0 || verdict_ != TaskEvent::EXITED;
  }
  // Where its listener for $SSI_PORT is, which a restore may have moved.
  [[nodiscard]] std::uint16_t port() const {
    return saved_ ? relay().port() : port_;
  }
  [[nodiscard]] const Environment& environment() const { return environment_; }
  [[nodiscard]] const StartTask& start() const { return start_; }
  [[nodiscard]] pid_t session() const { return child_; }
  // The child of this process that stands for the task; 0 once it is reaped.
  [[nodiscard]] pid_t child() const {
    return state_ < State::kExited ? child_ : 0;
  }

 private:
  [[nodiscard]] TaskRelay& relay() const { return saved_->relay(); }
  Status Launch(const wire::Slot& slot);
  [[nodiscard]] TaskRelay::Spec SpecFor(const wire::Slot& slot) const;
  TaskRelay::Hooks RelayHooks();
  void OnRunning(const TaskRelay::StreamOffsets& offsets);
  void FollowOutput();
  Result<TaskRelay::StreamOffsets> SettleStreams();
  void Checkpoint();
  void NoteCpuUse(double cpu_seconds);

  // ---- hosted_task_requeue.cc ----
  TaskRelay::StreamOffsets BeginRun();
  void StoreOutputPeriodically();
  Status StoreOutput();
  void SignalPrograms();
  void DescribeRun(TaskEvent& end) const;

  // ---- hosted_task_end.cc ----
  void AwaitTimeout();
  void Cancel(int signal);
  void CancelAlone();
  void Terminate();
  // The first verdict replaces EXITED.
  void SetVerdict(TaskEvent::Kind kind, const std::string& text);
  void PassOn(int signal);
  void Signal(int signal);
  void KillAfter(Nanos delay);
  [[nodiscard]] std::vector<pid_t> Processes() const;
  [[nodiscard]] std::string Marker() const;

  void OnRelayEnded(const TaskRelay::End& end);
  void OnExited(int wait_status);
  void AwaitOtherProcesses(Nanos waited);
  void AwaitNodeSignal();
  void Finish();
  void AddOutput(TaskEvent& end);
  [[nodiscard]] TaskEvent Event(TaskEvent::Kind kind) const;
  [[nodiscard]] bool MayHaveCheckpoints() const;
  // If in doubt, a checkpoint.
  [[nodiscard]] SavedTask Saved() const;

  HostContext& context_;
  StartTask start_;
  std::function<void(const TaskEvent&)> on_over_;
  State state_ = State::kStarting;
  Nanos began_ = context_.clock.Now();
  SaveHistory saves_;
  ChangeForecast changes_;
  double saved_cpu_seconds_ = 0;
  double reaped_cpu_seconds_ = 0;
  double restore_cpu_seconds_ = 0;
  bool was_idle_ = false;  // when it was last saved or interrupted
  mutable std::uint64_t peak_memory_ = 0;  // as seen by Usage()
  pid_t child_ = 0;
  Environment environment_;
  std::uint16_t port_ = 0;
  unsigned stops_asked_ = 0;  // of the relay, and not failed
  std::array<OutputPipe, 2> outputs_;
  std::optional<InputPipe> input_;
  // A plain task has neither.
  std::unique_ptr<SavedRun> saved_;
  std::optional<SelfSavingRun> self_saving_;
  TaskEvent::Kind verdict_ = TaskEvent::EXITED;
  std::string reason_;
  TaskEvent::Obstacle obstacle_ = TaskEvent::NODE;
  bool signalled_ = false;  // for its verdict; no checkpoint may follow
  int wait_status_ = 0;
  bool is_stopped_ = false;  // by home
  Timer limit_;              // the timeout, then the wait for SIGKILL
  Timer linger_;
  Timer unsaved_limit_{context_.loop};  // for a line without checkpoint zero

  // Under --requeue.
  std::uint64_t earlier_output_ = 0;  // bytes
  Timer store_{context_.loop};
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_HOSTED_TASK_H_
