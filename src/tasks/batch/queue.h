// The queue of a batch: tracks the state of each line, applies barriers, and
// estimates the remaining time. Pure bookkeeping, without clocks or processes.
#ifndef SSI_TASKS_BATCH_QUEUE_H_
#define SSI_TASKS_BATCH_QUEUE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "tasks/batch/executor.h"
#include "tasks/batch/task_syntax.h"
#include "tasks/batch/text_store.h"

namespace ssi::batch {

struct Counts {
  std::size_t waiting = 0;
  std::size_t running = 0;
  std::size_t done = 0;  // succeeded
  std::size_t failed = 0;
  bool complete = false;  // no more lines will come
  std::size_t not_run = 0;
  std::size_t cancelled = 0;
  [[nodiscard]] std::size_t all() const {
    return waiting + running + done + failed + not_run + cancelled;
  }
};

// Returns the pause that follows a command's `failures`th failed attempt.
Nanos RetryPause(unsigned failures);

class Queue {
 public:
  enum class State : std::uint8_t {
    kWaiting,
    kRunning,
    kEnded,      // its output is being printed
    kPaused,     // before a retry
    kWithdrawn,  // cancelled while it waited, and not yet reported
    kDone,
    kStale,  // succeeded behind a barrier, without the results of a failed line
    kFailed,
    kCancelled,
    kNotRun,
  };
  // The lines between two barriers.
  struct Stage {
    Barrier barrier = Barrier::kNone;  // before it
    std::uint64_t line_number = 0;     // of the barrier
    std::size_t begin = 0;
    std::size_t waiting = 0;
    std::size_t unfinished = 0;
  };

  // Ids must be small, because they index an array.
  void Add(const Task& task);
  void AddBarrier(Barrier barrier, std::uint64_t line_number);
  // Marks the end of the input.
  void Complete() { complete_ = true; }

  // Returns how many lines can start if at most `most` may run.
  [[nodiscard]] std::size_t Startable(std::size_t most) const;
  std::optional<Task> Start(std::size_t most, Nanos now);
  // Starts a waiting line out of turn, unless `attempt` is a past one.
  std::optional<Task> Reclaim(std::uint64_t id, std::uint32_t attempt,
                              Nanos now);
  // Makes a running line wait again, at its old place.
  void PutBack(std::uint64_t id);
  // Frees a running line's slot. Settle() or Retry() must follow.
  std::optional<Task> End(std::uint64_t id, Nanos now);
  // `state` is kFailed, kCancelled or StateAfterSuccess().
  void Settle(std::uint64_t id, State state);
  // From now on the line does not wait: it is withdrawn. Returns its id, unless
  // it has finished.
  std::optional<std::uint64_t> Cancel(std::uint64_t serial);
  // Like End(), for the next line that has been withdrawn.
  std::optional<Task> EndWithdrawn();
  // Notes that a line goes on with work that it began before the lines ahead of
  // its barrier ran again. It then has to run once more.
  void MarkBegunTooEarly(std::uint64_t id) { begun_too_early_.insert(id); }
  // Returns kDone, kStale or kWaiting.
  [[nodiscard]] State StateAfterSuccess(std::uint64_t id) const;
  void Retry(std::uint64_t id, Nanos now);
  // Ends the pauses that are over. Returns the time left of the next.
  std::optional<Nanos> Wake(Nanos now);
  // Enters and returns the next stage, if all lines of this one have finished.
  std::optional<Stage> PassBarrier();
  // From now on no line waits: it counts as not run.
  void GiveUp();

  [[nodiscard]] bool given_up() const { return given_up_; }
  // Whether a line before the last barrier has failed or was cancelled.
  [[nodiscard]] bool LacksEarlierResults() const {
    return first_failed_stage_ < stage_;
  }
  [[nodiscard]] bool IsCancelled(std::uint64_t id) const;
  [[nodiscard]] std::uint64_t SerialOf(std::uint64_t id) const;
  [[nodiscard]] unsigned RetriesOf(std::uint64_t id) const;
  // The number of the attempt whose output is being printed.
  [[nodiscard]] std::uint32_t AttemptOf(std::uint64_t id) const;
  [[nodiscard]] std::size_t StageOf(std::uint64_t id) const;
  // Returns the strongest barrier after stage `from` and before stage `to`.
  [[nodiscard]] Barrier BarrierBetween(std::size_t from, std::size_t to) const;
  // Visits the lines that have not succeeded or are stale, in order.
  void ForEachUndone(
      const std::function<void(const Task&, State)>& visit) const;
  [[nodiscard]] Counts counts() const;
  [[nodiscard]] bool Over() const;
  // Estimates the time until the last job exits, if `most` run at once and each
  // takes the average time so far. Returns nullopt if no job has finished, more
  // lines may come, or all remaining jobs have exceeded the average.
  [[nodiscard]] std::optional<Nanos> TimeLeft(std::size_t most,
                                              Nanos now) const;

 private:
  struct Entry {
    std::uint32_t id = 0;
    std::uint32_t attempt = 0;
    std::uint32_t line_number = 0;
    std::uint32_t retries : 24 = 0;
    State state = State::kNotRun;
  };
  struct Running {
    Task task;
    Nanos since{};
  };

  [[nodiscard]] std::optional<std::size_t> Find(std::uint64_t id,
                                                State state) const;
  [[nodiscard]] std::size_t StageAt(std::size_t index) const;
  [[nodiscard]] std::uint64_t SerialAt(std::size_t index) const;
  [[nodiscard]] Task TaskAt(std::size_t index) const;
  [[nodiscard]] std::size_t CountOf(State state) const;
  Task StartAt(std::size_t index, Nanos now);
  void SetState(std::size_t index, State state);

  std::deque<Entry> entries_;
  TextStore texts_;
  std::deque<std::uint32_t> index_of_;  // by id
  std::vector<Stage> stages_ = std::vector<Stage>(1);
  std::size_t stage_ = 0;
  std::size_t next_ = 0;                    // no line before this index waits
  std::map<std::size_t, Running> running_;  // by index
  std::multimap<Nanos, std::size_t> paused_;
  std::set<std::uint64_t> begun_too_early_;  // ids
  // These three hold indexes.
  std::deque<std::uint32_t> repeats_;  // with the line number of the one before
  std::set<std::size_t> cancelled_;
  std::set<std::size_t> withdrawn_;
  std::size_t first_failed_stage_ = SIZE_MAX;
  std::array<std::size_t, static_cast<std::size_t>(State::kNotRun) + 1>
      counts_{};
  std::int64_t ended_ = 0;  // attempts
  Nanos spent_{};           // their total run time
  bool complete_ = false;
  bool given_up_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_QUEUE_H_
