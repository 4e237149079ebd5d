#include "migration/bulk_task.h"

#include <pthread.h>

#include "base/worker_threads.h"

namespace ssi::migration {

BulkTask::BulkTask(Loop& loop, const std::function<void()>& work,
                   std::function<void()> done)
    : alive_(std::make_shared<bool>(true)) {
  // The loop must not run out of work while this one is under way.
  auto keep = std::make_shared<Loop::Work>(loop);
  auto finish = [&loop, keep, alive = alive_, done = std::move(done)] {
    loop.Post([keep, alive, done] {
      if (*alive) {
        done();
      }
    });
  };
  auto thread = StartQuietThread([work, finish] {
    work();
    finish();
  });
  if (thread) {
    thread_ = *std::move(thread);
    ::pthread_setname_np(thread_.native_handle(), "ssi-bulk");
  } else {
    // No memory or number for a thread: the loop waits for the work then.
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
