// Runs file system operations on a separate thread with a timeout, so that a
// hung file server cannot block the caller. Used by file inquiries, shared
// directories and checkpoints.
#ifndef SSI_FS_SHARED_WITH_TIMEOUT_H_
#define SSI_FS_SHARED_WITH_TIMEOUT_H_

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"

namespace ssi {

// The path that the worker thread is accessing, for the timeout message.
class CurrentPath {
 public:
  void Set(const std::string& path);
  [[nodiscard]] std::string Get() const;

 private:
  mutable std::mutex mutex_;
  std::string path_;  // guarded by mutex_
};

// Runs `work` on a new thread and waits for it for at most `limit`.
//
// Threads: any. The new thread has all signals blocked. A thread that is
//          blocked on a file server cannot be cancelled and is detached after
//          `limit`, so `work` must own everything that it uses.
// Errors:  kRetry, with the path at which the thread hangs.
Status RunWithTimeout(std::chrono::milliseconds limit,
                      std::function<void(CurrentPath&)> work);

// Like RunWithTimeout, for work that returns a result.
template <typename T>
Result<T> GetWithTimeout(std::chrono::milliseconds limit,
                         std::function<Result<T>(CurrentPath&)> work) {
  auto result = std::make_shared<Result<T>>(T());
  SSI_TRY(RunWithTimeout(limit, [result, work = std::move(work)](
                                    CurrentPath& at) { *result = work(at); }));
  return std::move(*result);
}

}  // namespace ssi

#endif  // SSI_FS_SHARED_WITH_TIMEOUT_H_
