// Drains the buffer in the shared page where the fast path queues small writes
// to home files. Merges contiguous writes and sends them home as write-behind
// frames (fs/home/write_behind.h). FileCalls enables it; Guest and a timer
// flush it.
#ifndef SSI_FS_FAST_PATH_WRITE_RING_H_
#define SSI_FS_FAST_PATH_WRITE_RING_H_

#include <cstdint>
#include <vector>

#include "base/loop.h"
#include "fs/away/guest_interfaces.h"
#include "fs/fast_path/shared_page.h"
#include "fs/file_table.h"
#include "fs/order/access_order.h"
#include "process/descriptors/async_write.h"

namespace ssi {

// Queued writes are sent within milliseconds and before any other message from
// the guest, even if it has been killed. An idle ring is shut and costs
// nothing.
//
// Owner:   the guest's RemoteFiles.
// Threads: event loop thread only. Guest threads may write concurrently.
class WriteRing {
 public:
  WriteRing(Loop& loop, GuestProcessInterface& guest, FileTable& table,
            AccessOrder& order)
      : guest_(guest), table_(table), order_(order), timer_(loop) {}

  void OnOpen(fast_path::Page& page) { ring_ = &page.ring; }
  // Opens the ring after a notified write-behind call, since more may follow.
  void Offer();
  void Empty();
  // Returns false while a guest thread is writing.
  bool Shut();

 private:
  void OnTick(bool was_idle);
  void Send();

  GuestProcessInterface& guest_;
  FileTable& table_;
  AccessOrder& order_;
  fast_path::Ring* ring_ = nullptr;
  std::uint64_t sent_ = 0;
  std::uint64_t writes_ = 0;  // since the last tick
  AsyncWrite head_;           // header for joined_
  std::vector<std::byte> joined_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FS_FAST_PATH_WRITE_RING_H_
