#include "base/worker_threads.h"

#include <pthread.h>
#include <signal.h>

#include <system_error>

namespace ssi {

Result<std::thread> StartThreadWithSignalsBlocked(std::function<void()> work) {
  sigset_t all;
  sigset_t old;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &old);
  std::thread thread;
  int failed = 0;
  try {
    thread = std::thread(std::move(work));
  } catch (const std::system_error& error) {
    failed = error.code().value();
  }
  ::pthread_sigmask(SIG_SETMASK, &old, nullptr);
  if (failed != 0) {
    return FailErrno(failed, "start a thread");
  }
  return thread;
}

void WorkerThreads::Start(const std::function<void()>& work) {
  if (auto thread = StartThreadWithSignalsBlocked(work)) {
    thread->detach();
  } else {
    work();
  }
}

}  // namespace ssi
