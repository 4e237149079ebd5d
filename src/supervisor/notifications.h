// Thin wrapper around the seccomp user notification ioctls
// (seccomp_unotify(2)). The guest supervisor uses it to receive and answer a
// guest's system calls and to install fds in the guest.
#ifndef SSI_SUPERVISOR_NOTIFICATIONS_H_
#define SSI_SUPERVISOR_NOTIFICATIONS_H_

#include <linux/seccomp.h>

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/tracing/registers.h"

namespace ssi {

// A system call that is waiting for the supervisor's answer.
struct Notification {
  std::uint64_t id = 0;
  HostPid thread{};
  int number = 0;
  CallArgs args{};
  RemoteAddr behind{};  // address after the `syscall` instruction
};

// The listener fd of one filter.
//
// Borrows: the fd.
// Errors:  kGone if the caller has died or its call was interrupted.
class Notifications {
 public:
  explicit Notifications(int listener) : listener_(listener) {}

  // Returns the next notification, or nullopt if none is pending.
  Result<std::optional<Notification>> Receive() const;
  // The caller gets `result`: a value or -errno, or one of the restart codes
  // when an interrupt or a signal is pending for it.
  Status Answer(std::uint64_t id, std::int64_t result) const;
  // The kernel executes the call as the caller made it.
  Status Continue(std::uint64_t id) const;
  // Installs a duplicate of `fd` in the caller as fd `at`.
  Status AddFd(std::uint64_t id, int fd, int at) const;

 private:
  int listener_;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_NOTIFICATIONS_H_
