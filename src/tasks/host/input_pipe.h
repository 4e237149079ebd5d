// Feeds the standard input of a single direct command. It asks home for more
// only when the task has read all that it got, so home knows how much was read
// and can leave the rest to the next reader (home/input_source.h).
#ifndef SSI_TASKS_HOST_INPUT_PIPE_H_
#define SSI_TASKS_HOST_INPUT_PIPE_H_

#include <cstdint>

#include "tasks/host/host_context.h"

namespace ssi::tasks {

// Owner:   HostedTask.
// Threads: event loop thread only.
class InputPipe {
 public:
  InputPipe(HostContext& context, std::uint64_t task, Pipe pipe)
      : context_(context),
        task_(task),
        pipe_(std::move(pipe)),
        poll_(context.loop) {}

  [[nodiscard]] int task_end() const { return pipe_.out.get(); }

  // The task has read `offset` bytes, and the pipe is empty.
  void Resume(std::uint64_t offset);
  // Takes back what the task has not read, and returns how much it has.
  std::uint64_t Suspend();

  void OnInput(const StreamData& input);
  // Repeats a request that may have been lost.
  void OnReconnected();

 private:
  enum class State : std::uint8_t { kSuspended, kAsking, kOffering };

  void AwaitEmpty(Nanos pause);

  HostContext& context_;
  std::uint64_t task_;
  Pipe pipe_;  // its write end is closed at the end of the input
  Timer poll_;
  State state_ = State::kSuspended;
  std::uint64_t written_ = 0;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_INPUT_PIPE_H_
