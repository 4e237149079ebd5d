// Keeps a job's processes stopped while its lease is not fresh, since another
// node may then have taken the job. It does not kill them: the file server may
// only be restarting.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_LEASE_GUARD_H_
#define SSI_TASKS_SUBMITTED_RUNNER_LEASE_GUARD_H_

#include <sys/types.h>

#include <atomic>
#include <thread>

#include "process/owner_lease.h"

namespace ssi::queue {

// Owner:   the run of a saved script.
// Threads: one renews the lease and one watches it, because both the file
//          server and Slurm can block any other.
class LeaseGuard {
 public:
  explicit LeaseGuard(OwnerLease& lease);
  ~LeaseGuard();
  LeaseGuard(const LeaseGuard&) = delete;
  LeaseGuard& operator=(const LeaseGuard&) = delete;

  // Guards `root` and its descendants.
  void Start(pid_t root);
  // Ends the threads, as TaskRelay::Start() requires.
  void Stop();
  // Lies in memory that children share; see TaskRelay::Spec::hold.
  [[nodiscard]] const std::atomic<bool>* is_holding() const {
    return is_holding_;
  }

 private:
  OwnerLease& lease_;
  std::atomic<bool>* is_holding_;
  std::jthread renewer_;
  std::jthread watcher_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_LEASE_GUARD_H_
