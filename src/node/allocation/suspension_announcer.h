// Tells other daemons that this node is about to be frozen, or runs again. Used
// by AllocationWatch; their Suspensions receive it.
#ifndef SSI_NODE_ALLOCATION_SUSPENSION_ANNOUNCER_H_
#define SSI_NODE_ALLOCATION_SUSPENSION_ANNOUNCER_H_

#include <cstdint>
#include <set>
#include <string>

#include "node/membership/peers.h"

namespace ssi {

// Owner:   AllocationWatch.
// Threads: event loop thread only.
class SuspensionAnnouncer {
 public:
  explicit SuspensionAnnouncer(Peers& peers) : peers_(peers) {}

  void Announce(const wire::Suspension& suspension);
  // Call periodically. After a freeze the first attempt usually fails, on a
  // connection that the peer has given up.
  void Retry();

 private:
  Peers& peers_;
  wire::Request request_;
  std::uint64_t announcements_ = 0;
  std::set<std::string> untold_;
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_SUSPENSION_ANNOUNCER_H_
