// The standard input of `ssirun --direct CMD`. It is offered to the task
// without being consumed, and consumed only as far as the task has read, so a
// `while read` loop around ssirun keeps its lines.
#ifndef SSI_TASKS_HOME_INPUT_SOURCE_H_
#define SSI_TASKS_HOME_INPUT_SOURCE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"

namespace ssi::tasks {

// Threads: event loop thread only.
class InputSource {
 public:
  // Gets no data at the end of the input.
  using OnData = std::function<void(Result<std::string>)>;

  // Returns null for a terminal and for /dev/null.
  static std::unique_ptr<InputSource> Make(Loop& loop, int fd);

  // The task has read `offset` bytes. Replaces an unanswered request.
  void Peek(std::uint64_t offset, OnData on_data);
  // The task has ended after reading `offset` bytes.
  void Finish(std::uint64_t offset);

 private:
  enum class Kind : std::uint8_t { kFile, kPipe, kSocket };

  InputSource(Loop& loop, int fd, Kind kind);

  // These fail with kRetry while there is no data.
  Result<std::string> DataAt(std::uint64_t offset);
  Status Consume(std::uint64_t offset);
  Result<std::string> PeekStream(std::size_t size) const;

  Loop& loop_;
  int fd_;
  Kind kind_;
  off_t origin_;  // of a file
  std::uint64_t consumed_ = 0;
  std::string
      history_;  // the last bytes consumed, for a task that starts again
  // An epoll instance with `fd_`. Asio makes what it watches non-blocking,
  // which the other readers of the input do not expect.
  UniqueFd readiness_;
  std::unique_ptr<ReadWatch> watch_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_INPUT_SOURCE_H_
