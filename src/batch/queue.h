// The job queue of a batch: tracks waiting, running and finished lines, and
// estimates the remaining time. Pure bookkeeping, without clocks or processes.
// Used by batch.cc.
#ifndef SSI_BATCH_QUEUE_H_
#define SSI_BATCH_QUEUE_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"

namespace ssi::batch {

struct Counts {
  std::size_t waiting = 0;
  std::size_t running = 0;
  std::size_t done = 0;  // succeeded
  std::size_t failed = 0;
  bool complete = false;  // no more lines will come
  [[nodiscard]] std::size_t all() const {
    return waiting + running + done + failed;
  }
};

class Queue {
 public:
  struct Job {
    std::size_t id = 0;
    std::string line;
  };

  // Queues an input line, unless it is blank or a comment (#).
  void Add(std::string line);
  // Marks the end of the input.
  void Complete() { complete_ = true; }
  // Returns the next job, or nullopt if none waits or `most` are running.
  std::optional<Job> Start(std::size_t most, Nanos now);
  // Returns a job that could not be started to the head of the queue.
  void PutBack(std::size_t id);
  // The job must be running.
  [[nodiscard]] const std::string& LineOf(std::size_t id) const {
    return running_.at(id).line;
  }
  // Records the job's exit and returns its line.
  std::string End(std::size_t id, bool well, Nanos now);
  // Removes and returns all waiting lines.
  std::vector<std::string> GiveUp();

  [[nodiscard]] Counts counts() const;
  [[nodiscard]] bool Over() const;
  // Estimates the time until the last job exits, if `most` run at once and each
  // takes the average time so far. Returns nullopt if no job has finished, more
  // lines may come, or all remaining jobs have exceeded the average.
  [[nodiscard]] std::optional<Nanos> TimeLeft(std::size_t most,
                                              Nanos now) const;

 private:
  struct Running {
    std::string line;
    Nanos since{};
  };

  std::deque<std::string> waiting_;
  std::map<std::size_t, Running> running_;
  std::size_t next_id_ = 0;
  std::size_t done_ = 0;
  std::size_t failed_ = 0;
  Nanos spent_{};  // total run time of finished jobs
  bool complete_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_BATCH_QUEUE_H_
