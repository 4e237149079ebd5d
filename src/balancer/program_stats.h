// Per-job statistics on finished runs of each program, which predict the CPU
// time and the syscall rate of the next runs. PlacementQueue records and uses
// them.
#ifndef SSI_BALANCER_PROGRAM_STATS_H_
#define SSI_BALANCER_PROGRAM_STATS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"

namespace ssi::balancer {

// The predicted remaining CPU time of a process.
struct Expectation {
  Nanos left{};
  // Number of runs that `left` is the median of. If 0, `left` equals the time
  // used so far.
  unsigned runs = 0;
};

// What a run did at home before it was seen to compute.
struct StartUp {
  Nanos cpu{};
  std::uint64_t calls = 0;  // an estimate of those that would be forwarded
  std::uint64_t bytes = 0;  // read and written
  std::uint64_t memory = 0;
};

// Owner:   PlacementQueue.
// Threads: none of its own; a plain value.
class ProgramStats {
 public:
  // Minimum number of runs for a prediction.
  static constexpr std::size_t kMinRuns = 3;
  // Only the latest runs of a program and the latest programs of a job are
  // kept.
  static constexpr std::size_t kRuns = 64;
  static constexpr std::size_t kPrograms = 256;

  // A finished run.
  struct Run {
    Nanos used{};
    Nanos away{};             // remote part of `used`
    std::uint64_t calls = 0;  // syscalls forwarded home
  };
  void Add(const std::string& program, const Run& run);
  // Records whether an attempt to migrate a run of `program` succeeded.
  void AddAttempt(const std::string& program, bool left);

  // Predicts the remaining time of a run that has consumed `used`.
  [[nodiscard]] Expectation Expect(const std::string& program,
                                   Nanos used) const;
  void SetStartUp(const std::string& program, const StartUp& start_up) {
    At(program).start_up = start_up;
  }
  // Corrects the estimate by the calls of a run that began on another node.
  void AddStartUpCalls(const std::string& program, std::uint64_t calls);
  // Returns nullopt unless a run has been seen to compute.
  [[nodiscard]] std::optional<StartUp> StartUpOf(
      const std::string& program) const;
  // The most memory that a run has used.
  void AddMemory(const std::string& program, std::uint64_t bytes);
  [[nodiscard]] std::uint64_t MemoryOf(const std::string& program) const;
  // Returns the forwarded syscalls per second of remote CPU time.
  [[nodiscard]] double HomeCalls(const std::string& program) const;
  // Returns false during the exponential backoff that follows failed migrations
  // of the program.
  [[nodiscard]] bool MayLeave(const std::string& program) const;

 private:
  struct Program {
    std::deque<Run> runs;
    std::optional<StartUp> start_up;
    std::uint64_t start_up_calls = 0;
    std::uint64_t memory = 0;
    std::uint64_t last = 0;  // when a run was added, by `added_`
    unsigned refusals = 0;   // consecutive failures
    unsigned pause = 0;      // runs still to skip
  };
  Program& At(const std::string& program);

  std::map<std::string, Program> programs_;
  std::uint64_t added_ = 0;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_PROGRAM_STATS_H_
