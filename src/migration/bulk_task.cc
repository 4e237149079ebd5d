#include "migration/bulk_task.h"

#include <pthread.h>

#include "base/worker_threads.h"

namespace ssi::migration {

BulkTask::BulkTask(Loop& loop, const std::function<void()>& work,
                   std::function<void()> done)
    : alive_(std::make_shared<bool>(true)) {
  // Keep the loop from returning while this task runs.
  auto keep = std::make_shared<Loop::Work>(loop);
  auto finish = [&loop, keep, alive = alive_, done = std::move(done)] {
    loop.Post([keep, alive, done] {
      if (*alive) {
        done();
      }
    });
  };
  auto thread = StartThreadWithSignalsBlocked([work, finish] {
    work();
    finish();
  });
  if (thread) {
    thread_ = *std::move(thread);
    ::pthread_setname_np(thread_.native_handle(), "ssi-bulk");
  } else {
    // Out of memory or tids: run the work on the loop, which blocks it.
    loop.Post([keep, alive = alive_, work, finish] {
      if (*alive) {
        work();
        finish();
      }
    });
  }
}

BulkTask::~BulkTask() {
  *alive_ = false;
  if (thread_.joinable()) {
    thread_.join();
  }
}

}  // namespace ssi::migration
