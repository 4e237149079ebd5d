// Handles an output file that the job's script or other programs also write to.
// Without an undo log, a restart cannot tell who wrote the lines added since
// the checkpoint, so it does not truncate the file, and suppresses the lines
// that the job repeats. Used by Generations and OutputFiles.
#ifndef SSI_CHECKPOINT_RESTART_SHARED_LOG_H_
#define SSI_CHECKPOINT_RESTART_SHARED_LOG_H_

#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// Adds this process's outputs that are such logs to Settings::shared_logs.
// `last` is the manifest that the job resumes from, or an empty one.
void NoteSharedLogs(const checkpoint::Manifest& last,
                    checkpoint::Settings& settings);

// Returns what follows the saved output, up to the plausible growth of a log.
Result<std::string> ReadTail(const checkpoint::Stream& stream);

// Matches the job's output against the log's tail, in order, up to the first
// line that is missing. Pure.
class RepeatedLines {
 public:
  explicit RepeatedLines(std::string tail) : tail_(std::move(tail)) {}
  // Returns how many leading bytes of `output` the log already contains.
  std::size_t operator()(std::string_view output);

 private:
  std::string tail_;
  std::size_t matched_ = 0;
};

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_SHARED_LOG_H_
