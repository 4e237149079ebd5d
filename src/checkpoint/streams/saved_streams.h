// The standard streams of a job, whose other ends are outside of it.
#ifndef SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_
#define SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_

#include <span>
#include <string>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/settled_streams.h"

namespace ssi::checkpoint {

// What the relay says of them while the job stands still.
struct StillStreams {
  SettledStreams streams;
  std::string unread_input;
};

// Notes which of them are pipes or terminals, and where they lead. Where no
// relay has told of them, they are what `root` has.
void SaveStreams(HostPid root, const StillStreams& now, Manifest& manifest);

// While the job stands still: which of them it has open at another place, too.
void FindOpenTwice(std::span<const HostPid> processes, Manifest& manifest);

// Whether the job has the user's file itself.
bool IsFile(const Stream& stream);
// Whether criu must be told of it before a dump: a file or terminal that was
// not opened in the job's namespaces.
bool IsFromOutside(const Stream& stream);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_
