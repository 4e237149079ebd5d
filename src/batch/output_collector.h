// Output grouping for a batch: creates the spools of each job (spool.h), queues
// them for writing (output.h), and collects the output of background processes
// that outlive their job. Used by batch.cc.
#ifndef SSI_BATCH_OUTPUT_COLLECTOR_H_
#define SSI_BATCH_OUTPUT_COLLECTOR_H_

#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "batch/output.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class OutputCollector {
 public:
  struct Hooks {
    std::function<void(bool ends_line)> before_terminal;
    std::function<void()> on_empty;  // all queued output is written
    std::function<void(int error)> on_lost;
    // Some output of a successful job is lost for good.
    std::function<void(const std::string& line)> on_unprinted;
    std::function<void(const std::string& text)> say;
  };

  OutputCollector(Loop& loop, Hooks hooks);
  ~OutputCollector() = default;
  OutputCollector(const OutputCollector&) = delete;
  OutputCollector& operator=(const OutputCollector&) = delete;
  OutputCollector(OutputCollector&&) = delete;
  OutputCollector& operator=(OutputCollector&&) = delete;

  // Creates the spools for a new job and sets the fds that it writes to.
  Result<Output::Job> Begin(UniqueFd& out, UniqueFd& error);
  // Call when the job has exited. `message` is empty on success.
  void End(const Output::Job& job, std::string line,
           const std::string& message);
  // Returns whether all output is written, including that of leftover
  // background processes. Call only after all jobs have exited; on_empty
  // signals a change.
  bool Over();
  [[nodiscard]] bool empty() const { return output_.empty(); }
  // Call before exiting. Leftover processes can keep writing; their output is
  // discarded.
  void DetachPipes();

 private:
  Result<std::unique_ptr<Spool>> MakeSpool(const Output::Job& job);
  void OnSpoolChanged(const Output::Job& job);
  void OnPrinted(const Output::Job& job, bool whole);

  Loop& loop_;
  Hooks hooks_;
  bool warned_full_ = false;
  // Exited jobs whose pipes still have writers.
  std::vector<Output::Job> left_;
  // State of the final flush of left_.
  enum class FinalFlush : unsigned char { kToCome, kNow, kDone };
  FinalFlush final_flush_ = FinalFlush::kToCome;
  Output output_;
};

}  // namespace ssi::batch

#endif  // SSI_BATCH_OUTPUT_COLLECTOR_H_
