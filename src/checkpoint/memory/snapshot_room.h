// Decides whether a job may run while its fork snapshots are written: each page
// that it changes meanwhile takes memory twice. Used by JobCheckpoints.
#ifndef SSI_CHECKPOINT_MEMORY_SNAPSHOT_ROOM_H_
#define SSI_CHECKPOINT_MEMORY_SNAPSHOT_ROOM_H_

#include <cstdint>

namespace ssi::checkpoint {

// Of the machine or a cgroup.
struct MemoryRoom {
  std::uint64_t used = 0;
  std::uint64_t free = 0;
};

// Up to `snapshots` jobs may ask at once, each for its own `bytes`. So each
// gets a share, unless all memory in use would fit again. Pure.
bool FitsSnapshot(std::uint64_t bytes, unsigned snapshots, MemoryRoom room);

// Applies that to this machine and to this process's cgroups.
bool HasRoomForSnapshot(std::uint64_t bytes, unsigned snapshots);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_SNAPSHOT_ROOM_H_
