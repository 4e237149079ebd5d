// Line reader for the input of a batch. Reads a regular file all at once, and a
// pipe, socket or terminal as the lines arrive. Used by batch.cc.
#ifndef SSI_TASKS_BATCH_LINE_SOURCE_H_
#define SSI_TASKS_BATCH_LINE_SOURCE_H_

#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "base/text_lines.h"
#include "base/unique_fd.h"
#include "tasks/batch/text_store.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
// Errors:  a file that is not text fails in Open(), before any line is
//          delivered; a stream fails when the bad data arrives.
class LineSource {
 public:
  struct Hooks {
    std::function<void(std::string)> on_line;
    std::function<void()> on_end;
    std::function<void(const Error&)> on_bad;  // no more lines follow
  };

  // The path "-" means stdin.
  static Result<std::unique_ptr<LineSource>> Open(Loop& loop,
                                                  const std::string& path);
  // Starts delivering lines. A file's lines are delivered before this returns.
  void Begin(Hooks hooks);
  // Stops reading.
  void Stop() { watch_.reset(); }
  // True for a regular file, which can be read again.
  [[nodiscard]] bool is_file() const { return is_file_; }

 private:
  LineSource(Loop& loop, std::string path, UniqueFd fd);
  // Returns false at EOF.
  Result<bool> ReadSome();
  void OnReadable();
  void Deliver();

  Loop& loop_;
  std::string path_;
  UniqueFd fd_;
  bool is_file_ = false;
  bool is_stream_ = false;  // a stream that must be polled
  Hooks hooks_;
  TextLines text_;
  TextStore lines_;  // not yet delivered
  std::unique_ptr<ReadWatch> watch_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LINE_SOURCE_H_
