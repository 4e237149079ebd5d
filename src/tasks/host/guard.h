// The parent process of a task host. It renews the host's lease (tasks/lease.h)
// and ends the tasks if the lease or the host is lost. It is a process of its
// own, so that it works while the host waits for a file server. If it gets
// no chance to act, as on a node that is frozen without notice, a timer kills
// it, and the tasks die with it (kill_switch.h).
#ifndef SSI_TASKS_HOST_GUARD_H_
#define SSI_TASKS_HOST_GUARD_H_

#include <array>
#include <atomic>
#include <csignal>
#include <functional>
#include <string>

#include <climits>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::tasks {

// Lies in memory that the guard and the host share.
class HostLease {
 public:
  // Creates the lease, which the guard keeps from then on.
  Status Acquire(const std::string& directory, Nanos lease_time);
  // Blocks while the lease may have passed to another node, as after a suspend.
  void AwaitValid() const;
  // Has the guard stop the tasks and disarm its timer for `time`, within which
  // the node may be frozen. Zero ends that.
  void ExpectFreeze(Nanos time);
  // True while the guard keeps the tasks stopped.
  [[nodiscard]] const std::atomic<bool>& holds_tasks() const {
    return holds_tasks_;
  }
  // The read end of a pipe whose only writer is the guard.
  [[nodiscard]] int guard_pipe() const { return guard_pipe_; }

 private:
  friend class HostGuard;

  [[nodiscard]] bool IsHeld() const { return renewed_at_.load() != Nanos(0); }
  [[nodiscard]] Nanos Age() const {
    return SystemClock().Boot() - renewed_at_.load();
  }
  [[nodiscard]] bool IsExpired() const;

  // Constant once renewed_at_ is set.
  std::array<char, PATH_MAX> directory_{};
  Nanos lease_time_{};
  pid_t guard_ = 0;
  int guard_pipe_ = -1;
  std::atomic<Nanos> renewed_at_{};
  std::atomic<Nanos> expects_freeze_until_{};
  std::atomic<bool> holds_tasks_ = false;
};

// The host gets this signal if its guard is killed.
inline constexpr int kGuardKilledSignal = SIGPWR;

// Runs `host` in a child, which alone keeps the fd `daemon`.
[[noreturn]] void RunGuarded(int daemon,
                             const std::function<void(HostLease&)>& host);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_GUARD_H_
