// Output grouping for a batch: creates the spools of each job (spool.h), queues
// them for writing (output.h), and collects the output of background processes
// that outlive their job. Used by batch.cc.
#ifndef SSI_TASKS_BATCH_OUTPUT_COLLECTOR_H_
#define SSI_TASKS_BATCH_OUTPUT_COLLECTOR_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "tasks/batch/output.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class OutputCollector {
 public:
  struct Hooks {
    std::function<void(bool ends_line)> before_terminal;
    std::function<void()> on_empty;  // all queued output is written
    std::function<void(int error)> on_lost;
    std::function<void(const std::string& text)> say;
    std::function<void(std::uint64_t id, std::string_view text)> on_written;
  };

  OutputCollector(Loop& loop, Hooks hooks);
  ~OutputCollector() = default;
  OutputCollector(const OutputCollector&) = delete;
  OutputCollector& operator=(const OutputCollector&) = delete;
  OutputCollector(OutputCollector&&) = delete;
  OutputCollector& operator=(OutputCollector&&) = delete;

  // Creates the spools for a new job and sets the fds that it writes to.
  Status Begin(std::uint64_t id, UniqueFd& out, UniqueFd& error);
  // Call if the job could not be started.
  void Abandon(std::uint64_t id) { running_.erase(id); }
  // Retries the full spools, in case space has become free.
  void TryAgain() const;
  // For `ssictl logs`. Both are empty for a job without spools.
  [[nodiscard]] tasks::OutputAnswer Peek(std::uint64_t id,
                                         const tasks::OutputQuery& query) const;
  // Returns the last `most` bytes of each stream of a job that has exited.
  [[nodiscard]] tasks::OutputAnswer PeekEnd(std::uint64_t id,
                                            std::size_t most) const;
  // Returns the output of a job that has exited: its spools, or else `stored`.
  Output::Job Collect(std::uint64_t id, std::array<StoredOutput, 2>& stored);
  // Prints it in its turn, followed by ssirun's `message` unless that is empty.
  void Print(const Output::Job& job, const std::string& message);
  // True if so much waits to be printed that no more jobs should start.
  [[nodiscard]] bool IsBehind() const;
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
  [[nodiscard]] tasks::OutputAnswer PeekEach(
      std::uint64_t id,
      const std::function<tasks::OutputAnswer::Part(Spool&, int stream)>& peek)
      const;
  void OnSpoolChanged(const Output::Job& job);
  void OnPrinted(const Output::Job& job);

  Loop& loop_;
  Hooks hooks_;
  std::map<std::uint64_t, Output::Job> running_;
  std::size_t memory_ = 0;  // of the exited jobs in output_
  bool warned_full_ = false;
  // Exited jobs whose pipes still have writers.
  std::vector<Output::Job> left_;
  // State of the final flush of left_.
  enum class FinalFlush : unsigned char { kToCome, kNow, kDone };
  FinalFlush final_flush_ = FinalFlush::kToCome;
  Output output_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_OUTPUT_COLLECTOR_H_
