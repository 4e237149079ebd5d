#include "tasks/submitted/runner/lease_guard.h"

#include <sys/mman.h>

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <set>

#include "base/check.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"

namespace ssi::queue {

namespace {

// Returns false once the thread is to end.
bool PauseThread(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(
      lock, stop, std::chrono::milliseconds(500),
      [&stop] { return stop.stop_requested(); });
}

std::atomic<bool>* MakeSharedFlag() {
  void* memory =
      ::mmap(nullptr, sizeof(std::atomic<bool>), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  SSI_CHECK(memory != MAP_FAILED, "map shared memory");
  return new (memory) std::atomic<bool>(false);
}

}  // namespace

LeaseGuard::LeaseGuard(OwnerLease& lease)
    : lease_(lease), is_holding_(MakeSharedFlag()) {}

LeaseGuard::~LeaseGuard() {
  Stop();
  ::munmap(is_holding_, sizeof *is_holding_);
}

void LeaseGuard::Start(pid_t root) {
  renewer_ = std::jthread([this](const std::stop_token& stop) {
    while (PauseThread(stop) && lease_.Confirm()) {
    }
  });
  watcher_ = std::jthread([this, root](const std::stop_token& stop) {
    std::set<pid_t> stopped;
    while (PauseThread(stop)) {
      *is_holding_ = !lease_.IsFresh();
      if (!*is_holding_) {
        for (const pid_t pid : std::exchange(stopped, {})) {
          ::kill(pid, SIGCONT);
        }
        continue;
      }
      for (const pid_t pid : WithDescendants({root})) {
        if (const auto stat = StatFields::Read(HostPid{pid});
            stat && stat->state() != 'T') {
          stopped.insert(pid);
          ::kill(pid, SIGSTOP);
        }
      }
    }
  });
}

void LeaseGuard::Stop() {
  renewer_ = {};
  watcher_ = {};
}

}  // namespace ssi::queue
