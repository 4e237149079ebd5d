#include "fs/shared/with_timeout.h"

#include <condition_variable>

#include "base/worker_threads.h"

namespace ssi {

namespace {

// State shared by the worker thread and the waiting caller.
struct Shared {
  CurrentPath at;
  std::mutex mutex;
  std::condition_variable changed;
  bool done = false;  // guarded by mutex
};

}  // namespace

void CurrentPath::Set(const std::string& path) {
  std::lock_guard lock(mutex_);
  path_ = path;
}

std::string CurrentPath::Get() const {
  std::lock_guard lock(mutex_);
  return path_;
}

Status RunWithTimeout(std::chrono::milliseconds limit,
                      std::function<void(CurrentPath&)> work) {
  auto shared = std::make_shared<Shared>();
  auto look = [shared, work = std::move(work)] {
    work(shared->at);
    std::lock_guard lock(shared->mutex);
    shared->done = true;
    shared->changed.notify_one();
  };
  SSI_ASSIGN(std::thread thread,
             StartThreadWithSignalsBlocked(std::move(look)));
  std::unique_lock lock(shared->mutex);
  if (shared->changed.wait_for(lock, limit, [&] { return shared->done; })) {
    lock.unlock();
    thread.join();
    return {};
  }
  thread.detach();
  return Fail(ErrorCode::kRetry, "the file system of {} does not answer",
              shared->at.Get());
}

}  // namespace ssi
