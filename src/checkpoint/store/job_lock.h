// Locks a checkpoint directory so that only one instance of its
// job runs at a time. flock(2) does that on a local disk. On a file server it
// may be missing or local to each machine, so there the holder also has a lease
// (process/owner_lease.h). Held by the relay (job/relay/generations.h).
#ifndef SSI_CHECKPOINT_STORE_JOB_LOCK_H_
#define SSI_CHECKPOINT_STORE_JOB_LOCK_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/lease_keeper.h"

namespace ssi::checkpoint {

// Identifies the holder of the lock to users and to other nodes.
struct JobLockHolder {
  std::string node;
  std::int32_t pid = 0;
  std::int64_t started_at = 0;  // CLOCK_REALTIME, s

  bool operator==(const JobLockHolder&) const = default;
};

// Owner:      the relay, for as long as it runs the job.
// Threads:    one.
// Invariants: DIR/lock is locked and names the holder. It is emptied on
//             release, so leftover text is from a holder that died, or one on a
//             node whose locks are not visible here.
// Errors:     kDenied, naming the holder, if it runs or may still run.
class JobLock {
 public:
  static Result<JobLock> Lock(const std::string& directory,
                              const JobLockHolder& runner,
                              const LeaseKeeper::Hooks& hooks = {});
  ~JobLock();
  JobLock(JobLock&&) noexcept = default;
  JobLock& operator=(JobLock&&) = delete;
  JobLock(const JobLock&) = delete;
  JobLock& operator=(const JobLock&) = delete;

  // The previous holder, if it has died without releasing the lock.
  [[nodiscard]] const std::optional<JobLockHolder>& before() const {
    return before_;
  }

 private:
  JobLock(UniqueFd file, std::optional<JobLockHolder> before,
          std::unique_ptr<LeaseKeeper> lease)
      : file_(std::move(file)),
        before_(std::move(before)),
        lease_(std::move(lease)) {}

  UniqueFd file_;
  std::optional<JobLockHolder> before_;
  std::unique_ptr<LeaseKeeper> lease_;  // null if flock(2) is enough
};

// Held by a node that runs the whole job. That node outlives a dead home node
// and its JobLock, so JobLock::Lock waits for this lock too. It is shared,
// since two nodes hold it during a migration.
//
// Owner:   JobHost.
// Threads: one.
class HostLock {
 public:
  static Result<HostLock> Lock(const std::string& directory);
  // Whether the JobLock has changed hands since. The job must then be killed.
  // Poll this once home has been silent for kSilence.
  [[nodiscard]] bool IsSuperseded() const;
  static constexpr std::chrono::seconds kSilence{2};

 private:
  HostLock() = default;

  UniqueFd file_;
  std::string job_lock_;  // its path
  std::string holder_;    // and its contents
};

// Parses "n1 4711 1790000000"; returns nullopt if the text is malformed.
std::optional<JobLockHolder> ParseJobLockHolder(std::string_view text);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_JOB_LOCK_H_
