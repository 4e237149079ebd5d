// Spool for one output stream of a batch job: drains a pipe into an unnamed
// file in $TMPDIR (O_TMPFILE) until the output can be printed. Created by
// OutputCollector (output_collector.h) and read by `Output` (output.h).
#ifndef SSI_TASKS_BATCH_SPOOL_H_
#define SSI_TASKS_BATCH_SPOOL_H_

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "tasks/batch/executor.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi::batch {

// The file is created on demand. If it cannot grow (full file system or quota),
// the job blocks in write(2), as with a slow pipe reader, until some output has
// been printed or space becomes free. No output is lost.
//
// Owner:   JobOutput.
// Threads: event loop thread only.
class Spool {
 public:
  // `on_news` runs on the event loop when data has arrived or the spool has
  // become full.
  static Result<std::unique_ptr<Spool>> Make(Loop& loop,
                                             std::function<void()> on_news);
  // Holds output that an executor has collected, and takes its tail. The file
  // is opened when it is first read, and is never written.
  static std::unique_ptr<Spool> Of(Loop& loop, StoredOutput& stored);
  // Returns the job's end of the pipe.
  [[nodiscard]] UniqueFd TakeWriteEnd() { return std::move(write_end_); }

  // The error that keeps the spool from growing, if any.
  [[nodiscard]] const std::optional<Error>& full() const { return full_; }
  // Resumes reading if the spool was full and space has become free.
  void TryAgain();
  // Call when the job has exited. Drains the pipe and stops reading, even if
  // background processes still write to it.
  void EndOfJob();
  // Resumes reading after EndOfJob(). Returns false if no writer is left.
  bool ResumeReading();
  // Returns the read end of the pipe if it still has writers.
  [[nodiscard]] UniqueFd Release();
  // Appends a message from ssirun.
  void Append(std::string_view text);

  // The number of bytes left to print, and of those in memory.
  [[nodiscard]] std::size_t size() const {
    return static_cast<std::size_t>(stored_ - taken_) + held_.size();
  }
  [[nodiscard]] std::size_t memory() const { return held_.size(); }
  // True if some data could not be read back from the file.
  [[nodiscard]] bool broken() const { return broken_; }
  // The offset behind its last byte.
  [[nodiscard]] std::uint64_t end() const {
    return static_cast<std::uint64_t>(stored_) + held_.size();
  }
  // Returns up to `most` bytes from `offset` on, or from the first one that has
  // not been printed, without consuming them.
  [[nodiscard]] tasks::OutputAnswer::Part Peek(std::uint64_t offset,
                                               std::size_t most) const;
  // Returns the next bytes to print; empty if there are none at present.
  std::string_view Next(std::size_t most);
  // Consumes `size` bytes of what Next() returned.
  void Drop(std::size_t size);

 private:
  Spool(Loop& loop, UniqueFd read_end, UniqueFd write_end,
        std::function<void()> on_news)
      : loop_(loop),
        on_news_(std::move(on_news)),
        read_end_(std::move(read_end)),
        write_end_(std::move(write_end)) {}
  void Watch();
  void OnReadable();
  Status Store();

  Loop& loop_;
  std::function<void()> on_news_;
  UniqueFd read_end_;
  UniqueFd write_end_;
  std::string path_;  // of an executor's file
  UniqueFd file_;
  off_t taken_ = 0;   // file offset up to which it is printed
  off_t stored_ = 0;  // size of the file
  std::string held_;  // later data that did not fit in the file
  std::vector<char> next_;
  std::optional<Error> full_;
  bool broken_ = false;
  std::unique_ptr<ReadWatch> watch_;
};

// Forks a process that drains `pipes` until their last writer is gone, so that
// the batch's exit does not kill background processes with SIGPIPE.
void DrainInBackground(const std::vector<UniqueFd>& pipes);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_SPOOL_H_
