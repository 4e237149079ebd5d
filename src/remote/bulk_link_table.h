// Table of the bulk connections that home has opened to this remote job, keyed
// by the ids that home assigns. RemoteJob adds connections as they arrive;
// RemoteProcess looks up the one that home has assigned to its process.
#ifndef SSI_REMOTE_BULK_LINK_TABLE_H_
#define SSI_REMOTE_BULK_LINK_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "migration/bulk_link.h"
#include "proto/tls.h"

namespace ssi {

// Owner:   RemoteJob.
// Threads: event loop thread only.
class BulkLinkTable {
 public:
  explicit BulkLinkTable(Loop& loop) : loop_(loop) {}

  // Returns the link, even if it is not connected yet. Fails with kProtocol if
  // home opens too many.
  Result<std::shared_ptr<migration::BulkLink>> Get(std::uint64_t number);
  // Attaches a socket that has passed the greeting (proto/greeting.h).
  Status Connect(std::uint64_t number, UniqueFd socket,
                 const proto::TlsContext& context);
  // Removes a link that home no longer needs. Current users keep it alive.
  void Drop(std::uint64_t number) { links_.erase(number); }

 private:
  Loop& loop_;
  std::map<std::uint64_t, std::shared_ptr<migration::BulkLink>> links_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BULK_LINK_TABLE_H_
