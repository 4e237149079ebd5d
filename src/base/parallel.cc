#include "base/parallel.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <vector>

#include "base/worker_threads.h"

namespace ssi {

namespace {

struct ParallelThread {
  std::thread thread;
  long id = 0;
  Status status;
};

// join() returns a moment before the kernel has released the thread. A tracer
// may delay that for ever.
void AwaitRelease(ParallelThread& worker) {
  constexpr std::chrono::microseconds kPause{10};
  constexpr int kMaxPauses = 10000;
  worker.thread.join();
  for (int i = 0;
       i < kMaxPauses && ::syscall(SYS_tgkill, ::getpid(), worker.id, 0) == 0;
       ++i) {
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

Status RunInParallel(std::size_t pieces, std::size_t threads,
                     const ParallelWork& work) {
  std::vector<ParallelThread> workers(
      std::max<std::size_t>(std::min(threads, pieces), 1));
  std::atomic<std::size_t> next = 0;
  const auto run = [&](std::size_t thread) {
    for (std::size_t piece = next++; piece < pieces; piece = next++) {
      if (Status done = work(piece, thread); !done) {
        workers[thread].status = std::move(done);
        next = pieces;
      }
    }
  };
  for (std::size_t thread = 1; thread < workers.size(); ++thread) {
    workers[thread].thread = StartThreadWithSignalsBlocked([&, thread] {
                               workers[thread].id = ::syscall(SYS_gettid);
                               run(thread);
                             }).value_or(std::thread());
  }
  run(0);
  Status status;
  for (ParallelThread& worker : workers) {
    if (worker.thread.joinable()) {
      AwaitRelease(worker);
    }
    status = status ? worker.status : status;
  }
  return status;
}

}  // namespace ssi
