// The lease under which a task host runs tasks. It keeps a task from running on
// two nodes at once, which file locks cannot do on NFS.
//
// A lease is an empty file in the host's directory, and each change is a
// rename(2), so the file server decides a race:
//
//   lease-N -> lease-N+1   the host renews it
//   lease-N -> cancelled   home asks a host that it cannot reach to end
//   either  -> ended       the host has ended, or home has seen no change for
//                          the lease time
//
// A host that cannot renew in time stops its tasks, and kills them if the lease
// is gone. Each side measures only durations, on its own clock.
#ifndef SSI_TASKS_LEASE_H_
#define SSI_TASKS_LEASE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::tasks {

// The host's side.
Status CreateLease(const std::string& directory);
// Renames lease `number`. Fails with kGone if home has taken it.
Status RenewLease(const std::string& directory, std::uint64_t number);
void EndLease(const std::string& directory);

// Returns for how long after the start of a renewal tasks may run.
constexpr Nanos SafePartOf(Nanos lease_time) {
  return lease_time * 4 / 5;
}

// Home's side.
class LeaseWatch {
 public:
  explicit LeaseWatch(std::string directory)
      : directory_(std::move(directory)) {}

  // Returns true once the host's tasks cannot run any more.
  bool HasEnded(const Clock& clock, Nanos lease_time);
  // The time so far does not count, since the host is known to be suspended.
  void Extend(const Clock& clock) { since_ = clock.Monotonic(); }
  void Cancel() const;

 private:
  std::string directory_;
  std::optional<std::string> name_;  // empty if there is no lease file
  Nanos since_{};
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_LEASE_H_
