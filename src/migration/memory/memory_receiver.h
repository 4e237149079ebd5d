// Target side of the memory transfer in a whole-job migration. Buffers the
// pages from a PreCopySender and writes them into the processes that CRIU has
// restored. Used by the job host (job/relay/job_host.h,
// job/relay/memory_server.h).
#ifndef SSI_MIGRATION_MEMORY_MEMORY_RECEIVER_H_
#define SSI_MIGRATION_MEMORY_MEMORY_RECEIVER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "migration/memory/memory_store.h"
#include "migration/memory/records.h"
#include "process/memory/memory.h"

namespace ssi::memory {

// The steps, in order:
//
//   Receive  until the source has sent the final pages
//   PutInto  once the processes exist, stopped by SIGSTOP
//
// Owner:      the job host. Works inside or outside the job's namespaces.
// Threads:    one at a time. PutInto briefly starts more.
// Invariants: buffered pages are freed as they are written, so the job's memory
//             is needed only once. Children of this process do not inherit
//             them.
// Errors:     kProtocol for malformed input, kDenied above the limit. The job
//             must not resume here after an error.
class MemoryReceiver {
 public:
  // `limit` is the job's memory limit on this node, in bytes.
  explicit MemoryReceiver(std::uint64_t limit)
      : store_(limit), contents_budget_(limit) {}

  Status Receive(proto::BulkStream& stream);
  // Handles one record before kEnd.
  Status Take(const Record& record);
  // The populated pages, by pid in the job's namespace.
  using Contents = std::map<HomePid, std::vector<MemoryRun>>;
  [[nodiscard]] const Contents& contents() const { return contents_; }
  // `processes` has the pid here for each of those.
  Status PutInto(const std::map<HomePid, HostPid>& processes);

 private:
  Status Store(HomePid process, const MemoryRun& run,
               std::span<const std::byte> data);
  Status AddContents(HomePid process, const MemoryRun& run);

  MemoryStore store_;
  std::uint64_t contents_budget_;
  Contents contents_;
};

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_MEMORY_RECEIVER_H_
