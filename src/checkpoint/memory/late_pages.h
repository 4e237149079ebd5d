#ifndef SSI_CHECKPOINT_MEMORY_LATE_PAGES_H_
#define SSI_CHECKPOINT_MEMORY_LATE_PAGES_H_

#include <list>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/memory/fork_snapshot.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// The pages of a job's large areas in criu's images, written when the job goes
// on again: criu does not see them, and keepers have them as they were. The
// images are complete then, like any others.
//
// Owner:      who takes the checkpoint.
// Threads:    one at a time: begun in the tracer's, written by any.
// Invariants: the job must stand still from Begin until criu has saved it.
// Errors:     leave nothing in the job; the images are of no use then.
class LatePages {
 public:
  // Before criu saves the job. An error: it can write the pages itself.
  static Result<LatePages> Begin(const std::vector<HostPid>& job,
                                 PreparedDump& dump);
  // Writes all of it, packed (packing.h), and ends the keepers.
  Status Write();

 private:
  struct Process {
    HostPid pid;
    ForkSnapshot snapshot;
    std::vector<Vma> kept;  // areas that criu has not seen
  };

  explicit LatePages(std::string images) : images_(std::move(images)) {}
  [[nodiscard]] Status WriteOf(const Process& process) const;

  std::string images_;
  std::list<Process> processes_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_LATE_PAGES_H_
