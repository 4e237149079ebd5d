// Prints the output of one attempt as it comes, for a single command and under
// --no-group.
#ifndef SSI_TASKS_HOME_LIVE_OUTPUT_H_
#define SSI_TASKS_HOME_LIVE_OUTPUT_H_

#include <array>
#include <functional>
#include <memory>
#include <string>

#include "tasks/batch/earlier_output.h"
#include "tasks/batch/executor.h"
#include "tasks/home/repeat_filter.h"
#include "tasks/home/stream_writer.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner:   the task, until Finish() has called back.
// Threads: event loop thread only.
class LiveOutput {
 public:
  // What stdout is, which decides what happens if a task starts again and then
  // prints something else.
  enum class Use : std::uint8_t {
    kLog,   // a terminal, or shared with stderr or other tasks: a warning
    kData,  // a file is cut back; with a pipe the task fails
  };
  struct Hooks {
    std::function<void(TaskCommand)> command;
    std::function<void(const std::string&)> say;
  };

  LiveOutput(Loop& loop, StreamWriter& writer, Use use,
             batch::EarlierOutput earlier, Hooks hooks);

  void Restart();
  // Unless it `repeats` its work, all that the task prints from here on is new.
  void OnRunning(const TaskEvent& running, bool repeats);
  void OnData(const StreamData& data);
  // Sets StartTask.received.
  void Describe(StartTask& start) const;

  // Prints the output in `result`, and passes on the rest of it.
  void Finish(batch::TaskResult result,
              std::function<void(batch::TaskResult)> done);

  [[nodiscard]] bool is_finishing() const { return done_ != nullptr; }
  [[nodiscard]] bool has_lost_reader() const { return has_lost_reader_; }

 private:
  // Whether output is checked against what stdout had before, so that it is not
  // printed again.
  enum class Comparison : std::uint8_t {
    kUndecided,  // until the task turns out to have run before, or prints
    kOn,
    kOff,
  };

  void CompareWithFile();
  RepeatFilter::Step Filter(std::uint32_t stream, std::uint64_t offset,
                            std::string_view data);
  void OnFileDiffers();
  void OnHeadMissed(std::uint64_t size);
  void Print(std::uint32_t stream, RepeatFilter::Step step,
             std::function<void()> then);
  void OnNotRetracted(std::uint32_t stream);
  void OnNotWritten(std::uint32_t stream, const Error& error);
  void PrintRest(std::uint32_t stream);
  void Complete();

  StreamWriter& writer_;
  Use use_;
  batch::EarlierOutput earlier_;
  Hooks hooks_;
  std::array<RepeatFilter, 2> filters_;
  std::shared_ptr<StreamWriter::Range> range_;  // of stdout, under kData
  Later later_;
  unsigned starts_ = 0;
  Comparison comparison_ = Comparison::kUndecided;
  bool has_lost_reader_ = false;
  std::string failure_;
  batch::TaskResult result_;
  std::function<void(batch::TaskResult)> done_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_LIVE_OUTPUT_H_
