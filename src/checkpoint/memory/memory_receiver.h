// Target side of the memory transfer in a whole-job migration. Buffers the
// pages from a MemorySender and writes them into the processes that CRIU has
// restored. Used by the job host (relay/job_host.h, relay/memory_server.h).
#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_RECEIVER_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_RECEIVER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/memory/memory_frames.h"
#include "memory/memory_store.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// The steps, in order:
//
//   Receive  until the source has sent the final pages
//   PutInto  once the processes exist, stopped by SIGSTOP
//
// Owner:      the job host. Works inside or outside the job's namespaces.
// Threads:    Receive() and received() on any. PutInto on the tracer thread,
//             which must be the only thread again when it next forks.
// Invariants: buffered pages are freed as they are written, so the job's memory
//             is needed only once. Children of this process do not inherit
//             them.
// Errors:     kProtocol for malformed input, kDenied above the limit. The job
//             must not resume here after an error.
class MemoryReceiver {
 public:
  // Blocks until the buffer is full.
  using Read = std::function<Status(std::span<std::byte>)>;
  // `limit` is the job's memory limit on this node, in bytes.
  explicit MemoryReceiver(std::uint64_t limit)
      : store_(limit), contents_budget_(limit) {}

  Status Receive(const Read& read);
  // `processes` are the restored job's pids in this process's namespace.
  Status PutInto(const std::vector<HostPid>& processes);

  // Total bytes received.
  [[nodiscard]] std::uint64_t received() const { return received_; }

 private:
  Status Take(const MemoryFrame& frame, const Read& read);
  Status AddContents(const MemoryFrame& frame);

  memory::MemoryStore store_;
  std::uint64_t contents_budget_;
  std::map<std::int32_t, std::vector<MemoryRun>> contents_;
  std::atomic<std::uint64_t> received_ = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_RECEIVER_H_
