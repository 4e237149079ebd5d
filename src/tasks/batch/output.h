// Serializes the spooled output of batch jobs onto this process's stdout and
// stderr, one job at a time, so that it does not interleave. Used by
// OutputCollector (output_collector.h).
#ifndef SSI_TASKS_BATCH_OUTPUT_H_
#define SSI_TASKS_BATCH_OUTPUT_H_

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/asio.h"
#include "base/loop.h"
#include "base/result.h"
#include "tasks/batch/spool.h"

namespace ssi::batch {

// The output of one job. A stream that is closed in this process is closed in
// the job too, and has no spool.
struct JobOutput {
  std::uint64_t id = 0;
  std::unique_ptr<Spool> out;
  std::unique_ptr<Spool> error;
  bool ended = false;      // the job has exited
  bool queued = false;     // in Output
  bool whole = true;       // none of it has been lost
  std::size_t size = 0;    // bytes that the job has written, once it has exited
  std::size_t memory = 0;  // those that were in memory then
  std::function<void(const JobOutput&)> on_printed;

  // Returns the reason why the job is blocked on a full spool, or nullptr.
  [[nodiscard]] const Error* BlockedReason() const;
  // Retries the full spools, in case space has become free.
  void TryAgain() const;
  // Marks the job as exited and appends `message` to its stderr.
  void End(const std::string& message);
  // Resumes reading, for background processes that outlive the job. Returns
  // false if there are none.
  [[nodiscard]] bool ResumeReading() const;
  // Appends the pipes that such processes still hold open to `pipes`.
  void Release(std::vector<UniqueFd>& pipes) const;
};

// The output of an exited job is written in one piece. A job that is blocked on
// a full spool is streamed from its turn until it exits. A slow reader never
// blocks the event loop.
//
// Owner:   OutputCollector.
// Threads: event loop thread only.
class Output {
 public:
  using Job = std::shared_ptr<JobOutput>;
  struct Hooks {
    // Called before each write to a terminal.
    std::function<void(bool ends_line)> before_terminal;
    // The job's output is finished.
    std::function<void(const Job& job)> on_printed;
    std::function<void()> on_empty;
    // A write to stdout or stderr failed with this errno (EPIPE: no reader).
    std::function<void(int error)> on_lost;
    // These bytes of a job have gone to stdout.
    std::function<void(std::uint64_t id, std::string_view text)> on_written;
  };

  Output(Loop& loop, Hooks hooks);
  ~Output() { *alive_ = false; }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;
  Output(Output&&) = delete;
  Output& operator=(Output&&) = delete;

  // Call when the job has exited, has blocked, or has produced more output.
  void Add(const Job& job);
  [[nodiscard]] bool empty() const { return jobs_.empty(); }
  [[nodiscard]] std::size_t size() const { return jobs_.size(); }

 private:
  struct Target {
    Target(Loop& loop, int number);
    ~Target();
    Target(const Target&) = delete;
    Target& operator=(const Target&) = delete;
    Target(Target&&) = delete;
    Target& operator=(Target&&) = delete;

    int fd;
    asio::posix::stream_descriptor descriptor;
    bool terminal;
    bool waits = true;  // pollable; false for a file
    bool lost = false;
    bool was_blocking = false;  // Asio changes that, for the next writer too
  };
  enum class State : unsigned char {
    kIdle,    // nothing to write
    kAwaits,  // waiting for the target or the event loop
  };

  void Go();
  Target* NextTarget(JobOutput& job);
  Spool& SpoolOf(JobOutput& job, const Target& target) const;
  void Await(Target& target);
  void WriteSome(Target& target);
  void EndFirst();

  Loop& loop_;
  Hooks hooks_;
  State state_ = State::kIdle;
  std::deque<Job> jobs_;
  bool begun_ = false;  // the first job is partly written
  Target out_;
  Target error_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_OUTPUT_H_
