// Detects a job's file locks and leases (flock(2), fcntl(2)) through
// /proc/PID/fdinfo, and waits for locks to be released. Called by
// job_departure.cc: during a whole-job migration two copies of each process
// exist, and they cannot both hold a lock.
#ifndef SSI_CHECKPOINT_FILES_HELD_LOCKS_H_
#define SSI_CHECKPOINT_FILES_HELD_LOCKS_H_

#include <chrono>
#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Whether any of `processes` currently holds a file lock.
bool IsLockHeld(std::span<const HostPid> processes);

// Fails with kDenied if a process holds a lease (F_SETLEASE). Leases are held
// indefinitely, and break when the other copy of the job opens the file.
Status CheckNoneHasLease(std::span<const HostPid> processes);

// Resumes each lock holder on its own until it holds no lock, for at most
// `limit`. Most locks are held only briefly, though some programs take them
// repeatedly. All `processes` must be stopped by SIGSTOP and are stopped again
// on return. Children that a holder starts meanwhile are not stopped.
//
// Returns nullopt if no lock remains; otherwise describes one, e.g. "process 17
// (sqlite3) holds a lock on /data/db".
std::optional<std::string> WaitForLocks(std::span<const HostPid> processes,
                                        std::chrono::milliseconds limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_HELD_LOCKS_H_
