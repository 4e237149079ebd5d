#ifndef SSI_FILES_FAST_PATH_WRITE_RING_H_
#define SSI_FILES_FAST_PATH_WRITE_RING_H_

#include <cstdint>
#include <vector>

#include "base/loop.h"
#include "files/away/ties.h"
#include "files/file_table.h"
#include "files/fast_path/shared_page.h"
#include "process/descriptors/async_write.h"

namespace ssi {

// Small writes to files of home, which the gate leaves in its page. They go
// home as posted writes do, joined where one goes on from the other: before all
// else that the guest says, also when it has been killed, and within
// milliseconds. While none come the ring is shut, and costs nothing.
//
// Owner:   the guest's AwayFiles.
// Threads: the loop's. The guest's may write meanwhile.
class WriteRing {
 public:
  WriteRing(Loop& loop, FileHolder& guest, FileTable& table)
      : guest_(guest), table_(table), timer_(loop) {}

  void OnOpen(fast_path::Page& page) { ring_ = &page.ring; }
  // A write has been posted: more may follow.
  void Offer();
  void Empty();

 private:
  // False while a thread writes.
  bool Shut();
  void OnTick(bool was_idle);
  void Send();

  FileHolder& guest_;
  FileTable& table_;
  fast_path::Ring* ring_ = nullptr;
  std::uint64_t sent_ = 0;
  std::uint64_t writes_ = 0;  // since the last tick
  AsyncWrite head_;          // of what is being joined
  std::vector<std::byte> joined_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FILES_FAST_PATH_WRITE_RING_H_
