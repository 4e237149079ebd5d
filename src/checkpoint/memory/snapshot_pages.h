// Adds the pages of a job's large mappings to CRIU's images after the job has
// resumed, which shortens the downtime. The pages are hidden from CRIU and read
// from fork snapshots. Used by TakeCheckpoint and FinishCheckpoint.
#ifndef SSI_CHECKPOINT_MEMORY_SNAPSHOT_PAGES_H_
#define SSI_CHECKPOINT_MEMORY_SNAPSHOT_PAGES_H_

#include <list>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/memory/fork_snapshot.h"
#include "checkpoint/pages/page_writer.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// Holds one fork snapshot per process until its pages are written.
//
// Owner:      TakenCheckpoint.
// Threads:    one at a time: Begin() on the tracer thread, Write() on any.
// Invariants: the job must stay stopped from Begin() until CRIU has dumped it.
// Errors:     leave the job unaffected, but the images unusable.
class SnapshotPages {
 public:
  // Call before the dump. After an error, CRIU can still write all pages
  // itself.
  static Result<SnapshotPages> Begin(const std::vector<HostPid>& job,
                                     PreparedDump& dump);
  // Replaces each process's pages image, and kills the snapshots.
  Status Write(PageWriter& writer);
  // The most memory that copy-on-write can take while the job runs on.
  [[nodiscard]] std::uint64_t MostCopied() const;

 private:
  struct Process {
    HostPid pid;
    ForkSnapshot snapshot;
    std::vector<Vma> kept;  // mappings hidden from CRIU
  };

  explicit SnapshotPages(std::string images) : images_(std::move(images)) {}
  [[nodiscard]] Status WriteOf(const Process& process,
                               PageWriter& writer) const;

  std::string images_;
  std::list<Process> processes_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_SNAPSHOT_PAGES_H_
