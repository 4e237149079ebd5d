// Records a job's standard streams in the manifest. Their other ends are
// outside the job, so CRIU treats them as external. Called by checkpoint.cc;
// the relay and the job host use the predicates when they restore the job.
#ifndef SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_
#define SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_

#include <span>
#include <string>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/settled_streams.h"

namespace ssi::checkpoint {

// The relay's report on the streams of the stopped job.
struct StoppedStreams {
  SettledStreams streams;
  std::string unread_input;
};

// Records the type and target of each stream. Without a report from a relay,
// uses the fds of `root`.
void SaveStreams(HostPid root, const StoppedStreams& now, Manifest& manifest);

// Sets Stream::open_twice for files with more than one open file description.
// The job must be stopped.
void FindOpenTwice(std::span<const HostPid> processes, Manifest& manifest);

// Whether the job accesses the user's file directly, not through the relay.
bool IsFile(const Stream& stream);
// Whether the stream must be declared external to CRIU before a dump: a file or
// terminal that was opened outside the job's namespaces.
bool IsFromOutside(const Stream& stream);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_SAVED_STREAMS_H_
