#ifndef SSI_RELAY_SHARED_LOG_H_
#define SSI_RELAY_SHARED_LOG_H_

#include <string>
#include <string_view>
#include <utility>

#include "checkpoint/manifest.pb.h"

namespace ssi {

// A job's standard output can be a log that its script and other programs write
// to as well. A restart cannot tell whose lines have come since the checkpoint,
// so it cuts nothing off, and leaves out those that the job writes a second
// time.

// Adds the outputs of this process that are such logs to Settings::shared_logs.
// `last`: the checkpoint from which the job goes on, or an empty one.
void NoteSharedLogs(const checkpoint::Manifest& last,
                    checkpoint::Settings& settings);

// Matches the job's output against the end of the log, in order, until a line
// of it is not there. Pure.
class RepeatedLines {
 public:
  explicit RepeatedLines(std::string tail) : tail_(std::move(tail)) {}
  // How many bytes at the start of the next piece of output the log has
  // already.
  std::size_t operator()(std::string_view output);

 private:
  std::string tail_;
  std::size_t matched_ = 0;
};

}  // namespace ssi

#endif  // SSI_RELAY_SHARED_LOG_H_
