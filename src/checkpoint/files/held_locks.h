#ifndef SSI_CHECKPOINT_FILES_HELD_LOCKS_H_
#define SSI_CHECKPOINT_FILES_HELD_LOCKS_H_

#include <chrono>
#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Whether one of them holds a lock on a file just now.
bool IsLockHeld(std::span<const HostPid> processes);

// A lease (fcntl(2), F_SETLEASE) is kept as long as its holder likes, and
// breaks when the other copy of the job opens the file. kDenied: one has.
Status CheckNoneHasLease(std::span<const HostPid> processes);

// Locks on files (flock(2), fcntl(2)) that processes of a job hold: two copies
// of a process cannot both have one. Most are held for moments only, by some
// again and again. So each of them goes on alone until it has none, for `limit`
// at most. All of `processes` were stopped by SIGSTOP, and are so afterwards.
//
// What such a one has started meanwhile is not stopped.
//
// Nothing where none is left; else one of them, for people: "process 17
// (sqlite3) holds a lock on /data/db".
std::optional<std::string> WaitForLocks(std::span<const HostPid> processes,
                                        std::chrono::milliseconds limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_HELD_LOCKS_H_
