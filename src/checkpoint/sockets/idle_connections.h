// Finds a moment at which a job uses none of its outgoing connections. A server
// may close an idle connection at any time, so the job can be saved then, and
// finds them reset when it resumes.
//
// Silence proves nothing, since a stalled download is silent too. A connection
// is idle if it has no data queued, its last request has had an answer, and no
// process waits for more.
#ifndef SSI_CHECKPOINT_SOCKETS_IDLE_CONNECTIONS_H_
#define SSI_CHECKPOINT_SOCKETS_IDLE_CONNECTIONS_H_

#include <cstdint>
#include <map>
#include <set>
#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Watches the running job for an instant. Fails with kUnsupported if it uses a
// connection all that time.
Status CheckNoConnectionStaysInUse(std::span<const HostPid> processes);

// Owner:   JobCheckpoints.
// Threads: that of the job's tracer, which is polled while this waits.
class IdleConnections {
 public:
  // Call just before the job is stopped. Fails with kUnsupported.
  Status Await(HostPid root, Nanos patience);
  // Call before anything else touches the stopped job. Returns the inodes of
  // the connections, or fails with EDEADLK if the moment has passed.
  [[nodiscard]] Result<std::set<std::uint64_t>> Confirm(
      std::span<const HostPid> processes) const;

 private:
  std::map<std::uint64_t, Nanos> first_seen_;  // those of the last look
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_IDLE_CONNECTIONS_H_
