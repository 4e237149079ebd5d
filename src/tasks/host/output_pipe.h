// Reads stdout or stderr of a direct task into a spool, and streams it to home
// if home prints it as it comes. A task waits for a slow reader at home and for
// a full disk, but not for a home that is gone.
#ifndef SSI_TASKS_HOST_OUTPUT_PIPE_H_
#define SSI_TASKS_HOST_OUTPUT_PIPE_H_

#include <functional>
#include <memory>
#include <optional>

#include "tasks/batch/inspect.pb.h"
#include "tasks/host/host_context.h"
#include "tasks/host/output_spool.h"

namespace ssi::tasks {

// Owner:   HostedTask.
// Threads: event loop thread only.
class OutputPipe {
 public:
  OutputPipe(HostContext& context, const StartId& id, std::uint32_t stream);

  // Returns the task's end.
  Result<UniqueFd> Open();
  // Starts reading. The task has written `offset` bytes in earlier starts.
  Status Begin(std::uint64_t offset);

  // Streams from `offset` on; nullopt if home is gone.
  void Follow(std::optional<std::uint64_t> offset);
  void OnPrinted(std::uint64_t offset);

  // Makes all output of the frozen task durable, and returns its size.
  Result<std::uint64_t> Settle();
  // Hands the output of an attempt over to home. With `keeps_spool` a later
  // attempt can still resume it.
  Result<SpooledOutput> Finish(bool keeps_spool);

  // Returns a bounded part of what it has, from `offset` on.
  [[nodiscard]] OutputAnswer::Part Read(std::uint64_t offset) const;

  // Returns why it has been unable to store output for `time`, or "".
  [[nodiscard]] std::string WhyBlockedFor(Nanos time) const;
  [[nodiscard]] bool HasWriters() const;
  [[nodiscard]] std::uint64_t size() const { return spool_.size(); }
  // Stops reading, and returns the pipe.
  UniqueFd Release();

 private:
  // Positions in the stream to home.
  struct Window {
    std::uint64_t printed = 0;
    std::uint64_t sent = 0;
  };

  std::size_t ReadSome();
  void Drain();
  void Pump();
  void Send();
  bool SpillIfLarge();

  HostContext& context_;
  StartId id_;
  std::uint32_t stream_;
  OutputSpool spool_;
  UniqueFd pipe_;
  std::unique_ptr<ReadWatch> watch_;
  std::optional<Window> window_;
  std::optional<Timer> retry_;  // exists once the disk has been full
  std::string failure_;         // of the last attempt to store output
  Nanos failing_since_{};
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_OUTPUT_PIPE_H_
