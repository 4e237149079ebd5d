// The home node's side of the reconnecting TLS channel to a job host
// (job_host.h). Used by HomeEnd.
#ifndef SSI_JOB_RELAY_JOB_HOST_LINK_H_
#define SSI_JOB_RELAY_JOB_HOST_LINK_H_

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "deputy/reconnector.h"
#include "proto/control.pb.h"
#include "proto/resumable_channel.h"

namespace ssi {

// `opened` is called once; if it reports an error, no other hook follows.
// `closed` is called at most once, when the job is dead or cannot be reached
// before it dies. Both may destroy this object.
//
// Owner:   HomeEnd.
// Threads: event loop thread only.
class JobHostLink {
 public:
  struct Hooks {
    std::function<void(Status)> opened;
    std::function<void(const proto::FrameHeader&, std::span<const std::byte>)>
        on_frame;
    std::function<void(const Error&)> lost;
    std::function<void(Nanos after)> back;
    std::function<void(const Error&)> closed;
  };

  JobHostLink(Loop& loop, const Clock& clock, const wire::SessionOpened& where,
              Nanos grace, Hooks hooks);

  // Frames sent while disconnected are queued for the next connection.
  [[nodiscard]] proto::ResumableChannel& channel() { return channel_; }
  [[nodiscard]] Reconnector& reconnector() { return reconnector_; }

 private:
  Reconnector::Hooks ReconnectorHooks();
  proto::ResumableChannel::Callbacks ChannelCallbacks();

  Hooks hooks_;
  bool open_ = false;
  Reconnector reconnector_;
  proto::ResumableChannel channel_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_JOB_HOST_LINK_H_
