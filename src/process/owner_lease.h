// A lease that gives a journal or a pool one owner among all the hosts that
// share it. flock(2) cannot: on GPFS it is local to a machine, and on NFS a
// frozen or crashed machine keeps it.
//
// A lease is a directory with one empty file, HOST,PID,START,COUNT. Each step
// is one operation, so the file server decides a race:
//
//   acquire  rename(2) a new directory into place; only an empty one gives way
//   renew    rename the file to the next COUNT
//   break    unlink the file, which fails if it has been renewed meanwhile
//
// A lease is broken at once if its process on this host is dead. One of another
// host must stay unchanged for the lease time, as the claimant's clock measures
// it. An owner in a Slurm job has its pid namespace before COUNT, since a site
// may give each job its own; another namespace counts as another host.
#ifndef SSI_PROCESS_OWNER_LEASE_H_
#define SSI_PROCESS_OWNER_LEASE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/unique_fd.h"

namespace ssi {

// Threads: any. All methods but IsDue() and IsFresh() may block on a file
// server.
class OwnerLease {
 public:
  static constexpr Nanos kTime = std::chrono::seconds(30);

  struct Claim {
    // Gets "process 12 on login1" before the wait for an owner on another host.
    // Unless it returns true, that owner counts as alive.
    std::function<bool(const std::string& owner)> on_other_host{};
    Nanos time = kTime;
    // The time since the last renewal counts, by the file server's clock. That
    // needs an owner who stops acting once its lease is not fresh.
    bool counts_from_renewal = false;
  };

  // If the owner lives, fails with kRetry and its description as the message.
  static Result<std::unique_ptr<OwnerLease>> Acquire(const std::string& path,
                                                     const Claim& claim);
  // Returns the owner, or "" if it seems to be gone. A guess that needs no
  // wait.
  static std::string Peek(const std::string& path);
  // Does the waiting of a later Acquire().
  static void BreakIfExpired(const std::string& path);
  ~OwnerLease();
  OwnerLease(const OwnerLease&) = delete;
  OwnerLease& operator=(const OwnerLease&) = delete;

  // Renews the lease if that is due. Call it at least every sixth of the lease
  // time, and before acting as the owner. Fails for good once the lease is
  // lost.
  Status Confirm();
  [[nodiscard]] bool IsDue() const { return Age() >= time_ / 10; }
  // Whether nobody can have broken it yet.
  [[nodiscard]] bool IsFresh() const { return Age() < time_ * 4 / 5; }

 private:
  OwnerLease(std::string path, Nanos time);
  [[nodiscard]] Nanos Age() const {
    return SystemClock().Boot() - renewed_at_.load();
  }
  [[nodiscard]] std::string FileName(std::uint64_t count) const;
  // Fails with kRetry if the lease has an owner.
  Status Install();

  const std::string path_;
  const Nanos time_;
  std::string owner_;  // HOST,PID,START
  std::atomic<Nanos> renewed_at_{};
  std::mutex mutex_;    // guards the rest
  UniqueFd directory_;  // it may be moved
  std::uint64_t count_ = 0;
};

}  // namespace ssi

#endif  // SSI_PROCESS_OWNER_LEASE_H_
