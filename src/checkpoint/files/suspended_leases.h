#ifndef SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_
#define SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_

#include <span>

#include <google/protobuf/repeated_field.h>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

using Leases = google::protobuf::RepeatedPtrField<Lease>;

// The leases that a job has on files (fcntl(2), F_SETLEASE), which it has not
// as long as this object exists: who opens such a file to save it, as criu
// does, too, would wait for the job, which stands still, and a signal would end
// that when it goes on.
//
// Owner:      on the stack of who saves the job.
// Threads:    one.
// Invariants: all processes were stopped by SIGSTOP, and stay so.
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

// In a job that was restored, too. One that cannot be had, for somebody else
// has opened the file, is broken: its holder gets the signal that says so.
void TakeAgain(const Leases& leases);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SUSPENDED_LEASES_H_
