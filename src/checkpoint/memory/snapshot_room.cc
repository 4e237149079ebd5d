#include "checkpoint/memory/snapshot_room.h"

#include <algorithm>

#include "base/this_machine.h"
#include "process/procfs/cgroup_limits.h"

namespace ssi::checkpoint {

bool FitsSnapshot(std::uint64_t bytes, unsigned snapshots, MemoryRoom room) {
  const std::uint64_t copies =
      std::max(bytes, std::min(bytes * snapshots, room.used));
  return copies + copies / 4 <= room.free;  // the job may grow, too
}

bool HasRoomForSnapshot(std::uint64_t bytes, unsigned snapshots) {
  const auto fits = [=](std::optional<std::uint64_t> total,
                        std::optional<std::uint64_t> free) {
    return !total || !free ||
           FitsSnapshot(bytes, snapshots,
                        {*total - std::min(*total, *free), *free});
  };
  const CgroupLimits limits = OwnCgroupLimits();
  return fits(MemInfo("MemTotal"), MemInfo("MemAvailable")) &&
         fits(limits.memory, limits.memory_free);
}

}  // namespace ssi::checkpoint
