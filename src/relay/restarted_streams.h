// The standard streams of a job that goes on from a checkpoint, where they are
// files: it goes on in the ones that it had, at the place where it was, if the
// user has said nothing else or names them again.
#ifndef SSI_RELAY_RESTARTED_STREAMS_H_
#define SSI_RELAY_RESTARTED_STREAMS_H_

#include <functional>
#include <string>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/streams.h"

namespace ssi {

// For lines that the user is to read.
using TellUser = std::function<void(const std::string&)>;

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

// In the relay, whose 0, 1 and 2 they are then. Which outputs end again where
// they did: not one that others write to, too.
Result<checkpoint::Streams::Some> GoOnInFiles(
    const checkpoint::Manifest& manifest,
    const checkpoint::OtherWriters& others, const TellUser& say);

// Whether the rest of the job's input comes from what the checkpoint has of it.
bool NeedsSavedInput(const checkpoint::Manifest& manifest);

}  // namespace ssi

#endif  // SSI_RELAY_RESTARTED_STREAMS_H_
