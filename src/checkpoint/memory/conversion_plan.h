// Plans workarounds for the mappings of deleted files and memfds, which
// unprivileged CRIU rejects or silently saves incorrectly. Does no I/O;
// TakeCheckpoint applies the plan through conversions.h.
#ifndef SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_
#define SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/processes/process_facts.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

struct ProcessMapping {
  HostPid pid{};
  Vma area;
};

// All mappings of one shared memory object.
using SharedMappingGroup = std::vector<ProcessMapping>;

// Shared memory that is unmapped while CRIU runs.
struct UnmappedMemory {
  SharedMappingGroup areas;
  // The fd at which the first process holds a copy of the contents until they
  // are remapped; -1 if the file is already open.
  int fd = -1;
};

// Shared memory that was mapped through a path that has since been unlinked.
// Other processes of the job may use or later open the same file as `name`.
struct Renamed {
  ProcessMapping one;
  std::string name;
};

struct ConversionPlan {
  // CRIU cannot open these by the path that /proc shows.
  std::vector<Renamed> renamed;
  // Shared mappings of deleted files (POSIX semaphores, Python's arenas),
  // grouped by file. CRIU cannot open such a file, so it is replaced by a
  // memfd, which CRIU saves as anonymous shared memory.
  std::vector<SharedMappingGroup> shared;
  // Large shared memory. CRIU reads every page of a mapping, which takes
  // seconds and allocates the missing ones; in an open file it skips holes.
  std::vector<UnmappedMemory> aside;
  // Private mappings of deleted files: replaced libraries, which CRIU cannot
  // open, and memfds, whose contents it loses. They become anonymous memory.
  std::vector<ProcessMapping> own;
  // Like `own`, but the job can still write to the file, which shows through in
  // all unmodified pages. Only the modified pages become anonymous memory.
  std::vector<ProcessMapping> partly_own;
  // Mappings of files that are also open. Both CRIU and the conversion split
  // these into two unrelated objects, which must be rejoined.
  std::vector<Repair> repairs;
};

ConversionPlan PlanConversions(const std::vector<ProcessFacts>& job);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_
