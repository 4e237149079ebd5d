// Edits mm-PID.img so that CRIU can restore mappings that are far larger than
// their contents. It maps each one writable if it has any contents, or if a
// parent or child has one with the same bounds. The kernel charges that against
// its overcommit limit, and refuses. Called by PreparedRestore.
#ifndef SSI_CHECKPOINT_CRIU_RESERVATIONS_H_
#define SSI_CHECKPOINT_CRIU_RESERVATIONS_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/criu_images.pb.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// Smaller ranges without contents are left to CRIU.
inline constexpr std::uint64_t kMinReservation = std::uint64_t{256} << 20;

struct SavedSpace {
  criu::AddressSpace space;
  std::vector<MemoryRun> contents;  // sorted by address
};

// Makes each large, empty, read-only or inaccessible range an area with unique
// bounds; the kernel merges it with its neighbour again. A writable area above
// `memory`, the size of RAM and swap, gets MAP_NORESERVE. Pure.
void PlanReservations(std::span<SavedSpace> processes, std::uint64_t memory);

Status AdaptReservations(const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_RESERVATIONS_H_
