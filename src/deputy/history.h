// Per-process event log and statistics: migrations, downtime, syscall counts
// and CPU time per node. Written by Deputy and its parts; read by src/job for
// `ssictl why` and `ssirun --stats`.
#ifndef SSI_DEPUTY_HISTORY_H_
#define SSI_DEPUTY_HISTORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "process/image.h"
#include "supervisor/call_table.h"

namespace ssi {

// One completed or failed migration.
struct Hop {
  std::string from;
  std::string to;
  bool moved = false;
  std::string reason;              // why it was requested, or why it failed
  Nanos at{};                      // realtime
  Nanos whole{};                   // from the decision to RUNNING
  Nanos frozen{};                  // from the freeze to RUNNING
  std::uint64_t bytes = 0;         // of pages and files
  std::uint64_t frozen_bytes = 0;  // those that were not pre-copied
};

// Counts of the syscalls made remotely, by class and syscall number. Calls that
// pass the seccomp filter are not counted.
struct AwayCallCount {
  std::uint64_t count = 0;
  std::uint64_t answered_there = 0;  // subset answered without asking home
};
using AwayCallCounts =
    std::map<std::pair<supervisor::CallClass, int>, AwayCallCount>;
void Add(AwayCallCounts& to, const AwayCallCounts& more);

// The record of one process. Kept as long as its job exists.
class History {
 public:
  void Add(const Hop& hop);
  void Note(Nanos at, std::string text);
  // In place of a syscall number: a visit for a faulting instruction.
  static constexpr int kInstruction = -1;
  void CountComeHome(int nr, const std::string& reason) {
    bool many = came_home_.size() >= kMaxReasons;
    ++came_home_[{nr, many ? "for several reasons" : reason}];
  }
  void CountHomeCalls(const std::map<int, std::uint64_t>& calls);
  // Adds the syscall counts of one period on a remote node.
  void CountCalls(const AwayCallCounts& calls);
  // CPU time used on a node other than home.
  void AddCpu(const std::string& node, const CpuTime& used);

  [[nodiscard]] unsigned hops() const { return moved_; }
  [[nodiscard]] const std::vector<Hop>& moves() const { return moves_; }
  struct Line {
    Nanos at;
    std::string text;
  };
  [[nodiscard]] const std::deque<Line>& lines() const { return lines_; }
  // Number of returns home forced by a syscall, by syscall number and reason.
  using CameHome = std::map<std::pair<int, std::string>, std::uint64_t>;
  [[nodiscard]] const CameHome& came_home() const { return came_home_; }
  // Syscalls forwarded to home so far, by syscall number.
  [[nodiscard]] const std::map<int, std::uint64_t>& home_calls() const {
    return home_calls_;
  }
  // Syscalls made during completed periods on remote nodes.
  [[nodiscard]] const AwayCallCounts& calls() const { return calls_; }
  // Downtime statistics of the successful migrations.
  struct Freezes {
    unsigned count = 0;
    Nanos last{};
    Nanos min{};
    Nanos median{};
    Nanos max{};
    Nanos total{};
  };
  [[nodiscard]] Freezes freezes() const;
  [[nodiscard]] const std::map<std::string, CpuTime>& cpu() const {
    return cpu_;
  }
  [[nodiscard]] CpuTime CpuAway() const;

 private:
  static constexpr std::size_t kMaxLines = 200;
  static constexpr std::size_t kMaxMoves = 10000;
  static constexpr std::size_t kMaxReasons = 500;

  unsigned moved_ = 0;
  std::vector<Hop> moves_;
  std::deque<Line> lines_;
  CameHome came_home_;
  std::map<int, std::uint64_t> home_calls_;
  AwayCallCounts calls_;
  std::map<std::string, CpuTime> cpu_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_HISTORY_H_
