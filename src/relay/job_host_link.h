#ifndef SSI_RELAY_JOB_HOST_LINK_H_
#define SSI_RELAY_JOB_HOST_LINK_H_

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "deputy/reconnector.h"
#include "proto/control.pb.h"
#include "proto/steady_channel.h"

namespace ssi {

// Home's end of the channel to the job host that has all of a job.
//
// Owner:   the home end.
// Threads: the loop's.
// `opened` comes once; after an error nothing else does. `closed` at most once,
// when the job is dead, or cannot be reached before it is. Both may destroy
// this.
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

  // What is sent while the connection is lost is kept for the next one.
  [[nodiscard]] proto::SteadyChannel& channel() { return channel_; }

 private:
  Reconnector::Hooks LineHooks();
  proto::SteadyChannel::Callbacks ChannelCallbacks();

  Hooks hooks_;
  bool open_ = false;
  Reconnector line_;
  proto::SteadyChannel channel_;
};

}  // namespace ssi

#endif  // SSI_RELAY_JOB_HOST_LINK_H_
