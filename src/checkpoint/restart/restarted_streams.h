// Reopens, truncates and positions the files that were a restarted job's
// standard streams. The job continues in them at its saved offsets unless the
// user redirects a stream elsewhere. Used by Generations and PlanFiles.
#ifndef SSI_CHECKPOINT_RESTART_RESTARTED_STREAMS_H_
#define SSI_CHECKPOINT_RESTART_RESTARTED_STREAMS_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/streams.h"

namespace ssi {

// Prints a line for the user.
using NoticePrinter = std::function<void(const std::string&)>;

// Returns null if the manifest has no stream for `fd`.
const checkpoint::Stream* StreamOf(const checkpoint::Manifest& manifest,
                                   int fd);
// Whether this process's `stream` is a terminal or /dev/null, i.e. the user has
// not redirected it.
bool IsUnredirected(int stream);

// Returns the outputs that continue in their files, one for each file.
std::vector<checkpoint::Stream> ResumedOutputs(
    const checkpoint::Manifest& manifest);

// Returns the streams that the job accessed directly as files.
checkpoint::Streams::FdFlags FilesAmong(const checkpoint::Manifest& manifest);

// How a restart treats a changed file that may be one of the job's outputs.
enum class OutputAction : std::uint8_t {
  kNone,     // not an output; the general rules apply
  kSettled,  // will be truncated, or is no longer used
  kPutBack,
};
OutputAction ChooseOutputAction(const checkpoint::Manifest& manifest,
                                const checkpoint::Difference& difference,
                                const checkpoint::OtherWriters& others);

// Installs the files as the relay's fds `first_fd` to 2. Returns which outputs
// were truncated to their checkpointed size; those in `at_end` are not.
Result<checkpoint::Streams::FdFlags> ResumeStreamFiles(
    const checkpoint::Manifest& manifest, int first_fd,
    const std::set<std::string>& at_end, const NoticePrinter& say);

// Whether the job's unread input must be replayed from the checkpoint.
bool NeedsSavedInput(const checkpoint::Manifest& manifest);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_RESTARTED_STREAMS_H_
