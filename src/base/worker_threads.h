// Work that may wait, in threads beside a loop.
#ifndef SSI_BASE_WORKER_THREADS_H_
#define SSI_BASE_WORKER_THREADS_H_

#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "base/loop.h"
#include "base/result.h"

namespace ssi {

// With all signals blocked: they are for the loop's thread.
Result<std::thread> StartQuietThread(std::function<void()> work);

// Work that nobody ends, such as looking at the files of a server: its thread
// is left alone, so it must own all that it uses.
//
// Owner:   who wants to know what came of it.
// Threads: the loop's.
class WorkerThreads {
 public:
  explicit WorkerThreads(Loop& loop) : loop_(loop) {}
  ~WorkerThreads() { *alive_ = false; }
  WorkerThreads(const WorkerThreads&) = delete;
  WorkerThreads& operator=(const WorkerThreads&) = delete;
  WorkerThreads(WorkerThreads&&) = delete;
  WorkerThreads& operator=(WorkerThreads&&) = delete;

  // `then` gets the result of `work` in the loop, unless this is destroyed
  // first.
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

  // Here and now where there is no thread to be had.
  static void Start(const std::function<void()>& work);

 private:
  Loop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// By `workers` where it `waits`, else at once.
template <typename T>
void RunWhere(bool waits, WorkerThreads& workers, std::function<T()> work,
              std::function<void(T)> then) {
  if (waits) {
    workers.Run<T>(std::move(work), std::move(then));
  } else {
    then(work());
  }
}

}  // namespace ssi

#endif  // SSI_BASE_WORKER_THREADS_H_
