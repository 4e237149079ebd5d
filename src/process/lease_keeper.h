// Holds an OwnerLease for a process that cannot renew one by itself, because it
// blocks for minutes and must stay single-threaded. A child process does that.
// Used for the lock on a checkpoint directory.
#ifndef SSI_PROCESS_LEASE_KEEPER_H_
#define SSI_PROCESS_LEASE_KEEPER_H_

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Threads:    the process must be single-threaded.
// Invariants: the child kills this process if the lease is lost. It dies with
//             this process, whose lease then stays behind and expires.
class LeaseKeeper {
 public:
  // These run in the child, whose only open file is `fd`.
  struct Hooks {
    // Gets "process 12 on login1" before the wait for an owner on another host.
    std::function<void(const std::string& owner)> on_wait{};
    // Gets "process 12 on login1 has taken over".
    std::function<void(const std::string& reason)> on_lost{};
    int fd = -1;
  };

  // Fails with kRetry if the owner lives.
  static Result<std::unique_ptr<LeaseKeeper>> Acquire(const std::string& path,
                                                      const Hooks& hooks);
  // Releases the lease.
  ~LeaseKeeper();
  LeaseKeeper(const LeaseKeeper&) = delete;
  LeaseKeeper& operator=(const LeaseKeeper&) = delete;

 private:
  LeaseKeeper(pid_t child, UniqueFd socket)
      : child_(child), socket_(std::move(socket)) {}

  pid_t child_;
  UniqueFd socket_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_LEASE_KEEPER_H_
