// The bulk thread: a joinable worker thread that runs one blocking operation
// and reports completion on the event loop. Used by BulkLink, by job
// checkpoints and by the replica store.
#ifndef SSI_MIGRATION_BULK_TASK_H_
#define SSI_MIGRATION_BULK_TASK_H_

#include <functional>
#include <memory>
#include <thread>

#include "base/loop.h"

namespace ssi::migration {

// Owner:   the requester of the work. To cancel, interrupt the blocking call
//          (BulkStream::Interrupt) and destroy the task, which joins the
//          thread.
// Threads: `work` runs in its own thread with all signals blocked, or on the
//          loop if no thread can be created. `done` runs on the loop, unless
//          the task is destroyed first.
class BulkTask {
 public:
  BulkTask(Loop& loop, const std::function<void()>& work,
           std::function<void()> done);
  ~BulkTask();
  BulkTask(const BulkTask&) = delete;
  BulkTask& operator=(const BulkTask&) = delete;
  BulkTask(BulkTask&&) = delete;
  BulkTask& operator=(BulkTask&&) = delete;

  [[nodiscard]] bool HasThread() const { return thread_.joinable(); }

 private:
  std::shared_ptr<bool> alive_;  // event loop thread only
  std::thread thread_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_BULK_TASK_H_
