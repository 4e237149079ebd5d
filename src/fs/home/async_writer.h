// Executes a remote process's write-behind writes at home, in order, on a
// dedicated thread so that a slow disk does not block the event loop. Used by
// WriteBehind.
#ifndef SSI_FS_HOME_ASYNC_WRITER_H_
#define SSI_FS_HOME_ASYNC_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "base/loop.h"
#include "base/unique_fd.h"
#include "fs/home/change_recorder.h"

namespace ssi {

// While an undo log records, the event loop makes the writes to files through
// it, so that none is under way when the log is sealed. The thread then only
// closes the duplicated fds, which on NFS waits for the server.
//
// Owner:   WriteBehind. The destructor waits for all queued writes.
// Threads: event loop thread only.
class AsyncWriter {
 public:
  struct Hooks {
    // Returns a duplicate of this fd of the process.
    std::function<Result<UniqueFd>(int fd)> file;
    // Called on the event loop when `lost` bytes of a write were not written.
    std::function<void(int fd, int error, std::size_t lost)> failed;
    // Called once after WhenIdle, when all writes have completed.
    std::function<void()> idle;
    ChangeRecorder* recorder = nullptr;
  };
  AsyncWriter(Loop& loop, Hooks hooks);
  ~AsyncWriter();
  AsyncWriter(const AsyncWriter&) = delete;
  AsyncWriter& operator=(const AsyncWriter&) = delete;
  AsyncWriter(AsyncWriter&&) = delete;
  AsyncWriter& operator=(AsyncWriter&&) = delete;

  // Queues a write to the process's fd `fd`. After a failure, writes to
  // that fd are dropped until ClearError(). Queued writes share one duplicate
  // of the fd.
  void Write(int fd, std::optional<std::uint64_t> offset,
             std::span<const std::byte> data);
  void ClearError(int fd);
  // Whether all writes have completed and all failures have been reported.
  [[nodiscard]] bool Idle() const;
  void WhenIdle();

 private:
  struct State;
  struct Job {
    std::shared_ptr<const Result<UniqueFd>> file;
    int fd = -1;
    std::optional<std::uint64_t> offset;
    std::vector<std::byte> data;  // not yet written
  };

  void Enqueue(Job job);
  void RecordWaiting();
  // Returns false if it must be called again.
  bool Record(Job& job);

  std::shared_ptr<State> state_;
  std::map<int, std::weak_ptr<const Result<UniqueFd>>> files_;
  std::deque<Job> unrecorded_;
  Timer retry_timer_;
  std::thread thread_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_ASYNC_WRITER_H_
