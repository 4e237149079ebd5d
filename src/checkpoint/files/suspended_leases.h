// Releases a job's file leases (fcntl(2), F_SETLEASE) during a checkpoint and
// reacquires them afterwards, by injecting system calls. Used by TakeCheckpoint
// and RestoreJob.
#ifndef SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_
#define SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_

#include <span>

#include <google/protobuf/repeated_field.h>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

using Leases = google::protobuf::RepeatedPtrField<Lease>;

// The leases are released for the lifetime of this object. Otherwise opening a
// leased file to save it, as CRIU does too, would block on the stopped job, and
// the lease-break signal would kill the job when it resumes.
//
// Owner:      TakeCheckpoint's stack.
// Threads:    one.
// Invariants: all processes are stopped by SIGSTOP and remain so.
class SuspendedLeases {
 public:
  explicit SuspendedLeases(std::span<const HostPid> processes);
  ~SuspendedLeases();
  SuspendedLeases(const SuspendedLeases&) = delete;
  SuspendedLeases& operator=(const SuspendedLeases&) = delete;
  SuspendedLeases(SuspendedLeases&&) = delete;
  SuspendedLeases& operator=(SuspendedLeases&&) = delete;

  [[nodiscard]] const Leases& all() const { return leases_; }

 private:
  Leases leases_;
};

// Reacquires the leases, also in a restored job. If another process has opened
// the file meanwhile, the holder gets its lease-break signal instead.
void ReacquireLeases(const Leases& leases);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_
