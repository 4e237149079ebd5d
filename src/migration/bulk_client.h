// Client side of a bulk connection: dials a remote job and performs the TLS
// handshake. Used by home (deputy/remote_job_link.h), and by the source of a
// migration between two remote nodes (remote/guest_source.h).
#ifndef SSI_MIGRATION_BULK_CLIENT_H_
#define SSI_MIGRATION_BULK_CLIENT_H_

#include <functional>
#include <memory>

#include "base/loop.h"
#include "base/result.h"
#include "migration/bulk_link.h"
#include "proto/control.pb.h"
#include "proto/dial.h"
#include "proto/preamble.h"

namespace ssi::migration {

// Owner:   the sender or receiver of images. Destruction cancels the running
//          operation.
// Threads: event loop thread only.
class BulkClient {
 public:
  // Calls `ready` once, when the connection is usable or has failed.
  BulkClient(Loop& loop, const wire::SessionOpened& where,
             proto::Purpose purpose, std::function<void(Status)> ready);
  ~BulkClient() = default;
  BulkClient(const BulkClient&) = delete;
  BulkClient& operator=(const BulkClient&) = delete;
  BulkClient(BulkClient&&) = delete;
  BulkClient& operator=(BulkClient&&) = delete;

  [[nodiscard]] BulkLink& link() { return link_; }

 private:
  void Open(proto::Dial::Dialed dialed);
  void Report(Status status);

  BulkLink link_;
  std::function<void(Status)> report_;
  std::unique_ptr<proto::Dial> dial_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_BULK_CLIENT_H_
