// Writes to this process's stdout and stderr in order, on a worker thread, so
// that a slow reader delays neither signals nor heartbeats.
#ifndef SSI_TASKS_HOME_STREAM_WRITER_H_
#define SSI_TASKS_HOME_STREAM_WRITER_H_

#include <sys/types.h>

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/worker_threads.h"

namespace ssi::tasks {

// Threads: event loop thread only.
class StreamWriter {
 public:
  // The part of a regular file that one task has written. Only the worker
  // thread uses it.
  struct Range {
    std::optional<off_t> begin;
    off_t size = 0;
  };
  struct Write {
    int fd = -1;
    std::string data;
    // First cuts this much off `range`, if nobody else has written to the file.
    std::uint64_t retracted = 0;
    std::shared_ptr<Range> range;
  };
  struct Outcome {
    Status written;
    bool has_retracted = false;
  };

  StreamWriter(Loop& loop, std::function<void()> on_empty)
      : threads_(loop), on_empty_(std::move(on_empty)), limit_(loop) {}

  void Add(Write write, std::function<void(const Outcome&)> done);
  // From now on, all writes fail with ECANCELED once the reader stalls.
  void LimitWaiting();
  [[nodiscard]] bool empty() const { return waiting_.empty(); }

 private:
  enum class Mode : std::uint8_t { kPatient, kLimited, kAbandoned };

  void Proceed();
  void Report(const std::vector<Outcome>& outcomes);
  void Abandon();

  WorkerThreads threads_;
  std::function<void()> on_empty_;
  Mode mode_ = Mode::kPatient;
  Timer limit_;
  std::vector<Write> queued_;
  // For the writes under way, and then for those in queued_.
  std::deque<std::function<void(const Outcome&)>> waiting_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_STREAM_WRITER_H_
