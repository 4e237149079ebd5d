// Registers a batch of direct tasks with home's daemon, and answers ssictl's
// requests about its tasks.
#ifndef SSI_TASKS_HOME_TASK_REQUESTS_H_
#define SSI_TASKS_HOME_TASK_REQUESTS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "job/job_link.h"
#include "tasks/home/task_inspection.h"
#include "tasks/home/task_table.h"
#include "tasks/home/worker_set.h"

namespace ssi::tasks {

// Sends a command to the host of a running task. Returns false if there is none
// that can be reached.
bool Command(const WorkerSet& workers, const DirectTask& task,
             TaskCommand command);
void CommandAll(const WorkerSet& workers, const TaskTable& tasks,
                const TaskCommand& command);

// Owner:   DirectExecutor.
// Threads: event loop thread only.
class TaskRequests {
 public:
  struct Hooks {
    // Ends a task that waits, as if it had died of the signal.
    std::function<void(DirectTask&, int signal)> kill_waiting;
    // Returns false if the line has finished.
    std::function<bool(std::uint64_t serial)> cancel;
    std::function<std::string(const DirectTask&)> waits_for;
    std::function<void(const wire::NodesResponse&)> on_nodes;
  };

  TaskRequests(Worker::Context& context, const Options& options,
               TaskTable& tasks, const WorkerSet& workers, Hooks hooks)
      : context_(context),
        options_(options),
        tasks_(tasks),
        workers_(workers),
        hooks_(std::move(hooks)),
        inspection_(context.run, workers) {}

  // With `can_wait`, a daemon that starts later is good enough.
  Status Register(bool can_wait);
  [[nodiscard]] std::int32_t NumberOf(const DirectTask& task) const {
    return first_number_ + task.index;
  }

  // These answer the requests that wait for them. OnNotice() returns whether
  // there was one.
  bool OnNotice(DirectTask& task, const TaskNotice& notice);
  void OnStartEnded(DirectTask& task, const TaskEvent& end);
  void OnResumed(DirectTask& task);
  void OnReconnected(DirectTask& task);
  void OnEnded(DirectTask& task, const batch::TaskResult& result);
  void OnInspected(const Inspection& inspected);
  // Lets a task go anywhere if its target has become unusable.
  void CheckTarget(DirectTask& task);
  Status Signal(DirectTask& task, int signal);
  // See batch::Executor.
  void DescribeTask(std::uint64_t serial, accounting::Task& record) const;

 private:
  struct Departure {
    std::string from;
    std::string reason;
    Nanos at{};
  };
  using Waiting = std::multimap<std::uint64_t, std::uint64_t>;  // task, request

  void OnRegistered(const wire::Registered& registered);
  void OnRequest(const wire::Request& request);
  // Returns nullopt if the answer comes later.
  Result<std::optional<wire::Response>> Handle(const wire::Request& request);
  Result<DirectTask*> TaskOf(std::int32_t pid);
  Result<wire::Response> Cancel(std::int32_t number);
  std::optional<wire::Response> Move(DirectTask& task,
                                     const wire::Request& request);
  void EndMove(DirectTask& task, wire::MoveResponse::Outcome outcome,
               const std::string& reason);
  bool AnswerAll(Waiting& waiting, const DirectTask& task,
                 wire::Response response);
  [[nodiscard]] wire::ProcessStatus Describe(const DirectTask& task) const;
  [[nodiscard]] wire::ProcessesResponse List(std::uint64_t most_bytes) const;
  [[nodiscard]] std::string WhyImmovable(const DirectTask& task) const;
  [[nodiscard]] wire::WhyResponse Explain(const DirectTask& task) const;
  [[nodiscard]] std::string ObstacleFor(const DirectTask& task,
                                        const std::string& node) const;

  Worker::Context& context_;
  const Options& options_;
  TaskTable& tasks_;
  const WorkerSet& workers_;
  Hooks hooks_;
  TaskInspection inspection_;
  wire::RegisterJob job_;
  std::unique_ptr<JobLink> link_;
  std::int32_t first_number_ = 0;
  Waiting moves_;
  Waiting checkpoints_;
  std::map<std::uint64_t, Departure> departures_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_TASK_REQUESTS_H_
