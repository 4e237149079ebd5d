// Locks a checkpoint directory with flock(2), so that only one instance of its
// job runs at a time. Held by the relay (job/relay/generations.h).
#ifndef SSI_CHECKPOINT_STORE_JOB_LOCK_H_
#define SSI_CHECKPOINT_STORE_JOB_LOCK_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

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
// Errors:     kDenied, naming the holder, if the file is locked or, on a file
//             system without locks, if the holder is alive on this node.
class JobLock {
 public:
  static Result<JobLock> Lock(const std::string& directory,
                              const JobLockHolder& runner);
  ~JobLock();
  JobLock(JobLock&&) noexcept = default;
  JobLock& operator=(JobLock&&) = delete;
  JobLock(const JobLock&) = delete;
  JobLock& operator=(const JobLock&) = delete;

  // The previous holder, if it did not release the lock cleanly. It may still
  // be running on another node, which only that node can tell.
  [[nodiscard]] const std::optional<JobLockHolder>& before() const {
    return before_;
  }
  // False on a file system without locks.
  [[nodiscard]] bool is_locked() const { return is_locked_; }

 private:
  JobLock(UniqueFd file, std::optional<JobLockHolder> before, bool is_locked)
      : file_(std::move(file)),
        before_(std::move(before)),
        is_locked_(is_locked) {}

  UniqueFd file_;
  std::optional<JobLockHolder> before_;
  bool is_locked_;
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
