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
#include "checkpoint/memory/memory_store.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// The other end of a MemorySender: takes the memory of a job that runs
// elsewhere, and puts it into the processes that criu has made of it here. In
// the order of events:
//
//   Receive    until the source has sent the rest
//   PutInto    the processes are there, stopped by SIGSTOP
//
// Owner:      who makes the job here; in its space, or outside of it.
// Threads:    Receive in any; PutInto in the tracer's, which may have no others
//             when it forks next. `received` is for all.
// Invariants: pages are given back here as they are put in place, so that the
//             job's memory is needed once. Children of this process get none.
// Errors:     kProtocol for what no source of ours sends, kDenied beyond the
//             limit. Then the job is not to go on here.
class MemoryReceiver {
 public:
  // Blocks until all of it is there.
  using Read = std::function<Status(std::span<std::byte>)>;
  // `limit`: bytes that the job may need here.
  explicit MemoryReceiver(std::uint64_t limit)
      : store_(limit), most_contents_(limit) {}

  Status Receive(const Read& read);
  // `processes`: of the restored job, as this process sees them.
  Status PutInto(const std::vector<HostPid>& processes);

  // Bytes, in all.
  [[nodiscard]] std::uint64_t received() const { return received_; }

 private:
  Status Take(const MemoryFrame& frame, const Read& read);
  Status AddContents(const MemoryFrame& frame);

  MemoryStore store_;
  std::uint64_t most_contents_;
  std::map<std::int32_t, std::vector<MemoryRun>> contents_;
  std::atomic<std::uint64_t> received_ = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_RECEIVER_H_
