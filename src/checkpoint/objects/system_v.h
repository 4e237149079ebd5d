// Finds the System V objects (sysvipc(7)) that a job uses. They belong to the
// machine, so no image contains them, and no fd ties them to a process. But
// /proc/sysvipc shows their last users, with pid 0 for those outside of the
// reader's pid namespace. Called before each dump, and by JobNamespaces.
#ifndef SSI_CHECKPOINT_OBJECTS_SYSTEM_V_H_
#define SSI_CHECKPOINT_OBJECTS_SYSTEM_V_H_

#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Names the user's existing objects, as environment entries for the init of a
// new job. An object that nobody has used yet is the job's unless listed there.
std::vector<std::string> ListSystemVObjects();

// Call these inside the job's namespaces.

// Refuses message queues and semaphores. May wait a few seconds for the first
// use of a new one.
Status CheckUsesNoSystemV(std::span<const HostPid> processes);
// Returns the shared memory that it has created, has used last, or has
// attached.
std::set<int> SegmentsOfJob(std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_SYSTEM_V_H_
