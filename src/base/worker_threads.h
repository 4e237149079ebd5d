// Runs blocking work on worker threads and delivers the results on the event
// loop. Used mainly by src/fs for file system access that may block.
#ifndef SSI_BASE_WORKER_THREADS_H_
#define SSI_BASE_WORKER_THREADS_H_

#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "base/loop.h"
#include "base/result.h"

namespace ssi {

// Starts a thread with all signals blocked; signals belong to the event loop
// thread.
Result<std::thread> StartThreadWithSignalsBlocked(std::function<void()> work);

// Runs work that cannot be cancelled, such as access to a file server. Each
// thread is detached, so the work must own everything it uses.
//
// Owner:   the consumer of the results.
// Threads: event loop thread only.
class WorkerThreads {
 public:
  explicit WorkerThreads(Loop& loop) : loop_(loop) {}
  ~WorkerThreads() { *alive_ = false; }
  WorkerThreads(const WorkerThreads&) = delete;
  WorkerThreads& operator=(const WorkerThreads&) = delete;
  WorkerThreads(WorkerThreads&&) = delete;
  WorkerThreads& operator=(WorkerThreads&&) = delete;

  // Runs `work` on a new thread and passes its result to `then` on the event
  // loop, unless this object is destroyed first.
  template <typename T>
  void Run(std::function<T()> work, std::function<void(T)> then) {
    Start([&loop = loop_, alive = alive_, work = std::move(work),
           then = std::move(then)] {
      auto result = std::make_shared<T>(work());
      loop.Post([alive, result, then] {
        if (*alive) {
          then(std::move(*result));
        }
      });
    });
  }

  // Runs `work` on a detached thread, or inline if no thread can be created.
  static void Start(const std::function<void()>& work);

 private:
  Loop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Runs `work` on `workers` if it may block (`waits`), otherwise inline.
template <typename T>
void RunMaybeBlocking(bool waits, WorkerThreads& workers,
                      std::function<T()> work, std::function<void(T)> then) {
  if (waits) {
    workers.Run<T>(std::move(work), std::move(then));
  } else {
    then(work());
  }
}

}  // namespace ssi

#endif  // SSI_BASE_WORKER_THREADS_H_
