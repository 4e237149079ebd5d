// Per-job and per-process state in the guest supervisor, shared by
// RemoteProcess, GuestSource and GuestTarget. The counterpart at home is
// deputy/home_process.h.
#ifndef SSI_REMOTE_AWAY_PROCESS_H_
#define SSI_REMOTE_AWAY_PROCESS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/fiber.h"
#include "base/loop.h"
#include "base/result.h"
#include "fs/away/local_files.h"
#include "migration/bulk_link.h"
#include "proto/shared_channel.h"
#include "remote/guest/guest.h"
#include "remote/policy.h"
#include "remote/sandbox/shared_sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// Services and settings of the guest supervisor, common to all its processes.
struct RemoteContext {
  Loop& loop;
  const Clock& clock;
  LocalFiles& files;
  SharedDirectories& directories;  // shared with home
  const GuestPolicy& policy;
  Watchdog& watchdog;
  SharedSandbox& sandbox;
};

// This node's state for one process from another home node.
struct AwayProcess {
  AwayProcess(RemoteContext its_context, std::string its_name,
              proto::SharedChannel& shared, std::uint64_t stream,
              proto::StreamChannel::Callbacks callbacks);

  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message);
  // Fault injection point. If a test has armed `point`, breaks the connection
  // or returns an error.
  Status Pass(const char* point);
  // Hashes this node's file of that name ahead of its use, best on the fiber.
  void CompareWithLocalCopy(const wire::MappedFile& file) const;

  RemoteContext context;
  std::string name;  // for the log
  proto::StreamChannel channel;
  // The bulk connection for the process's image. Never null.
  std::shared_ptr<migration::BulkLink> memory;
  std::unique_ptr<Guest> guest;
  // Runs the steps of an arrival, and hashing. Frames and ptrace stops wait
  // while one is suspended.
  Fiber fiber{context.loop};

  // For listings.
  std::int32_t home_pid = 0;
  std::string home_node;
  std::string command;
};

}  // namespace ssi

#endif  // SSI_REMOTE_AWAY_PROCESS_H_
