// The standard streams of direct tasks while they run: the input of a single
// command, and all output that does not wait for the end of its task.
#ifndef SSI_TASKS_HOME_TASK_STREAMS_H_
#define SSI_TASKS_HOME_TASK_STREAMS_H_

#include <functional>
#include <map>
#include <memory>

#include "tasks/home/input_source.h"
#include "tasks/home/live_output.h"
#include "tasks/home/options.h"

namespace ssi::tasks {

// Owner:   DirectExecutor.
// Threads: event loop thread only.
class TaskStreams {
 public:
  struct Hooks {
    std::function<void(std::uint64_t task, TaskCommand)> command;
    std::function<void(std::uint64_t task, const std::string&)> say;
    std::function<void()> on_empty;
  };

  // `setup` is borrowed.
  TaskStreams(Loop& loop, const Options& options, const BatchSetup& setup,
              Hooks hooks);

  // Returns null if output is grouped.
  LiveOutput* OutputOf(std::uint64_t task);
  void OnLateOutput(const StreamData& output);
  void OnInputWanted(const StreamData& wanted);
  // The batch is cancelled, and must not wait for a reader that has stalled.
  void OnCancelled();
  // Calls `done` with what is left for the batch to print.
  void Finish(const TaskEvent& end, batch::TaskResult result,
              std::function<void(batch::TaskResult)> done);

  [[nodiscard]] bool has_input() const { return input_ != nullptr; }
  [[nodiscard]] bool empty() const { return writer_.empty(); }

 private:
  Loop& loop_;
  const BatchSetup& setup_;
  Hooks hooks_;
  StreamWriter writer_;
  batch::EarlierOutput earlier_lines_ = batch::EarlierOutput::OfLines();
  std::unique_ptr<InputSource> input_;
  std::map<std::uint64_t, std::shared_ptr<LiveOutput>> outputs_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_TASK_STREAMS_H_
