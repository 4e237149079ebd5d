// What the parts of a remote share.
#ifndef SSI_REMOTE_AWAY_PROCESS_H_
#define SSI_REMOTE_AWAY_PROCESS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "files/away/local_files.h"
#include "migration/bulk_link.h"
#include "proto/shared_channel.h"
#include "remote/guest/guest.h"
#include "remote/policy.h"
#include "remote/sandbox/shared_sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// The guest supervisor's things, the same for every process that it serves.
struct AwayPlaces {
  Loop& loop;
  const Clock& clock;
  LocalFiles& files;
  SharedDirectories& directories;  // of home's, that are here, too
  const GuestPolicy& policy;
  Watchdog& watchdog;
  SharedSandbox& sandbox;
};

// One process that lives elsewhere, as this node has it.
struct AwayProcess {
  AwayProcess(AwayPlaces its_places, std::string its_name,
              proto::SharedChannel& shared, std::uint64_t stream,
              proto::StreamChannel::Callbacks callbacks);

  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message);
  // Where a test has armed the point, the connection breaks there, or the step
  // that comes then fails.
  Status Pass(const char* point);

  AwayPlaces places;
  std::string name;  // for the log
  proto::StreamChannel channel;
  // The connection that its image comes or goes by; never null.
  std::shared_ptr<migration::BulkLink> memory;
  std::unique_ptr<Guest> guest;

  // For listings.
  std::int32_t home_pid = 0;
  std::string home_node;
  std::string command;
};

}  // namespace ssi

#endif  // SSI_REMOTE_AWAY_PROCESS_H_
