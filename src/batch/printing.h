// Output grouping for a batch: creates the spools of each job (spool.h), queues
// them for writing (output.h), and collects the output of background processes
// that outlive their job. Used by batch.cc.
#ifndef SSI_BATCH_PRINTING_H_
#define SSI_BATCH_PRINTING_H_

#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "batch/output.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class Printing {
 public:
  struct Hooks {
    std::function<void(bool ends_line)> before_terminal;
    std::function<void()> on_empty;  // all queued output is written
    std::function<void(int error)> on_lost;
    // Some output of a successful job is lost for good.
    std::function<void(const std::string& line)> on_unprinted;
    std::function<void(const std::string& text)> say;
  };

  Printing(Loop& loop, Hooks hooks);
  ~Printing() = default;
  Printing(const Printing&) = delete;
  Printing& operator=(const Printing&) = delete;
  Printing(Printing&&) = delete;
  Printing& operator=(Printing&&) = delete;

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
  void LetGo();

 private:
  Result<std::unique_ptr<Spool>> MakeSpool(const Output::Job& job);
  void OnNews(const Output::Job& job);
  void OnPrinted(const Output::Job& job, bool whole);

  Loop& loop_;
  Hooks hooks_;
  bool said_full_ = false;
  // Exited jobs whose pipes still have writers.
  std::vector<Output::Job> left_;
  // State of the final flush of left_.
  enum class LastLook : unsigned char { kToCome, kNow, kDone };
  LastLook last_look_ = LastLook::kToCome;
  Output output_;
};

}  // namespace ssi::batch

#endif  // SSI_BATCH_PRINTING_H_
