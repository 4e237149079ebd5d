// A forked watchdog process that kills the guarded sandboxes, by pidfd, when
// home has been silent for too long or the supervisor has died. It ensures that
// no guest outlives its home, even if the supervisor hangs. Started by
// GuestSupervisor and by the job host (job/relay/job_host.h).
#ifndef SSI_REMOTE_SANDBOX_WATCHDOG_H_
#define SSI_REMOTE_SANDBOX_WATCHDOG_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Owner:      the supervising process; one each.
// Threads:    event loop thread; Heard() from any thread.
// Invariants: the watchdog uses only one shared word, the CLOCK_BOOTTIME of the
//             last frame received, and a pidfd of each sandbox's init.
class Watchdog {
 public:
  static Result<std::unique_ptr<Watchdog>> Start(
      std::chrono::nanoseconds limit);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;
  Watchdog(Watchdog&&) = delete;
  Watchdog& operator=(Watchdog&&) = delete;

  // Records that data from home arrived at `at` (CLOCK_BOOTTIME).
  void Heard(std::chrono::nanoseconds at);
  // Adds a sandbox to those that the watchdog kills.
  Status Guard(const UniqueFd& init_pid_fd);
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  Watchdog(UniqueFd socket, std::atomic<std::int64_t>* heard)
      : socket_(std::move(socket)), heard_(heard) {}

  UniqueFd socket_;
  std::atomic<std::int64_t>* heard_;  // shared page
  pid_t pid_ = -1;
};

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_WATCHDOG_H_
