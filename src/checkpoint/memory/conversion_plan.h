// Which memory of a job criu without privileges refuses, or silently saves
// wrongly, and what is done about it. Decisions alone; conversions.h acts.
#ifndef SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_
#define SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/processes/process_facts.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

struct AreaOfProcess {
  HostPid pid{};
  Vma area;
};

// Shared memory, by all who map it.
using SharedAreas = std::vector<AreaOfProcess>;

// What is not mapped while criu works.
struct PutAside {
  SharedAreas areas;
  // That the first process gets on a file with the contents, until they are
  // mapped again; -1: they are open as it is.
  int fd = -1;
};

// Shared memory that was mapped under a name which was taken away since. Others
// of the job can have the same file by `name`, or open it yet.
struct Renamed {
  AreaOfProcess one;
  std::string name;
};

struct ConversionPlan {
  // criu cannot open them by what /proc calls them.
  std::vector<Renamed> renamed;
  // Shared mappings of files without a name (POSIX semaphores, Python's
  // arenas), those of one file together. criu cannot open such a file; a memfd
  // it takes for shared memory without a file, which it saves.
  std::vector<SharedAreas> shared;
  // Large shared memory: criu reads each page of it, also where there is none,
  // which takes seconds and makes one. Of what is open it leaves out the holes.
  std::vector<PutAside> aside;
  // Private mappings of files without a name: libraries that were replaced,
  // which criu cannot open, and memfds, whose contents it loses. They become
  // memory without a file.
  std::vector<AreaOfProcess> own;
  // The same where others of the job can write to the file yet, which shows in
  // all pages that the process has not written to: those alone become memory.
  std::vector<AreaOfProcess> partly_own;
  // Mappings of what is also open: to criu, and after the first conversion,
  // these are two things.
  std::vector<Repair> repairs;
};

ConversionPlan PlanConversions(const std::vector<ProcessFacts>& job);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_CONVERSION_PLAN_H_
