// The standard streams of a job that goes on from a checkpoint, where they are
// files: it goes on in the ones that it had, at the place where it was, if the
// user has said nothing else or names them again.
#ifndef SSI_RELAY_RESTARTED_STREAMS_H_
#define SSI_RELAY_RESTARTED_STREAMS_H_

#include <functional>
#include <map>
#include <string>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/files/set_aside.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/streams.h"

namespace ssi {

// For lines that the user is to read.
using TellUser = std::function<void(const std::string&)>;

// Null where the job had none of this number.
const checkpoint::Stream* StreamOf(const checkpoint::Manifest& manifest,
                                   int fd);
// Whether this process has a terminal or /dev/null there: the user has named
// nothing.
bool IsUnsaid(int stream);

// Which of them the job had open itself.
checkpoint::Streams::Some FilesAmong(const checkpoint::Manifest& manifest);

// What becomes of a file that is not as the checkpoint knew it.
enum class OutputNow : std::uint8_t {
  kNone,     // it is no output: others decide
  kSettled,  // its end is cut off, or nobody goes on in it
  kPutBack,
};
OutputNow JudgeOutput(const checkpoint::Manifest& manifest,
                      const checkpoint::Difference& difference,
                      const checkpoint::OtherWriters& others);

// What has been added to output files since the checkpoint, by their paths.
using OutputTails = std::map<std::string, std::string>;
// Returns those of shared logs (shared_log.h). Copies the others, which are
// about to be cut off, to `aside`.
Result<OutputTails> SecureTails(const checkpoint::Manifest& manifest,
                                const checkpoint::Settings& settings,
                                const checkpoint::OtherWriters& others,
                                checkpoint::SetAside& aside);

// In the relay, whose 0, 1 and 2 they are then, from `first_fd` on. Which
// outputs end again where they did: not `logs`, nor one that others have open
// to write.
Result<checkpoint::Streams::Some> GoOnInFiles(
    const checkpoint::Manifest& manifest, int first_fd,
    const checkpoint::OtherWriters& others, const OutputTails& logs,
    const TellUser& say);

// Whether the rest of the job's input comes from what the checkpoint has of it.
bool NeedsSavedInput(const checkpoint::Manifest& manifest);

}  // namespace ssi

#endif  // SSI_RELAY_RESTARTED_STREAMS_H_
