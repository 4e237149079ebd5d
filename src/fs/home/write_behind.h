// Home side of write-behind. Executes the writes that a remote process sent
// without waiting for a reply, on fds duplicated with pidfd_getfd(2). HomeFiles
// passes it the writes; the deputy orders later requests after them.
#ifndef SSI_FS_HOME_WRITE_BEHIND_H_
#define SSI_FS_HOME_WRITE_BEHIND_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "fs/home/async_writer.h"

namespace ssi {

// Later requests are held back until the writes have completed, so the order is
// the same as with synchronous writes.
//
// Owner:   the process's HomeFiles.
// Threads: event loop thread only.
// Errors:  a failed write is reported by the next call on that fd, or else by
//          the job.
class WriteBehind {
 public:
  struct Hooks {
    std::function<void(int call)> made;
    // Makes the process's writes to this fd synchronous again.
    std::function<void(int fd)> must_wait;
    // Whether the route of this fd is write-behind.
    std::function<bool(int fd)> qualifies;
    ChangeRecorder* recorder = nullptr;
  };
  // `name` is the process name, for messages.
  WriteBehind(Loop& loop, HostPid pid, std::string name, Hooks hooks)
      : loop_(loop),
        pid_(pid),
        name_(std::move(name)),
        hooks_(std::move(hooks)) {}

  // Returns whether this fd may use write-behind.
  bool Allow(int fd);
  // Handles a kWrite frame.
  Status OnWrite(std::span<const std::byte> payload);

  // HasWaiting: work is queued behind the writes. IsBehind: new work other than
  // a write would have to be queued with After().
  [[nodiscard]] bool HasWaiting() const { return !after_.empty(); }
  [[nodiscard]] bool IsBehind() const;
  void After(std::function<void()> what);

  // Called before a forwarded call. Returns the errno of a failed write with
  // which the call must fail, or 0. A close is executed anyway, and Amend()
  // then replaces its result.
  int ErrorFor(std::uint64_t id, std::span<const std::byte> payload);
  std::int64_t Amend(std::uint64_t id, std::int64_t result);
  // Returns a message about a write error that the process was not given or is
  // unlikely to have checked; empty if there is none.
  std::string TakeUnreportedError();

 private:
  struct Lost {
    int error = 0;
    std::string what;  // message for the user
  };
  struct CloseError {
    std::uint64_t call = 0;
    int error = 0;
  };
  enum class Told : std::uint8_t { kYes, kNo };

  void OnLost(int fd, int error, std::size_t lost);
  void GoOn();
  void Forget(int first, int last, Told told);

  Loop& loop_;
  HostPid pid_;
  std::string name_;
  Hooks hooks_;
  std::unique_ptr<AsyncWriter> writer_;  // created by Allow()
  std::deque<std::function<void()>> after_;
  std::uint64_t bytes_since_check_ =
      0;                      // bytes since the last free space check
  std::map<int, Lost> lost_;  // by fd
  std::string unreported_;    // the first unreported error
  CloseError close_error_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_WRITE_BEHIND_H_
