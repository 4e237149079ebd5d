// The state of exec-time placement for one job: its processes, what it has
// learned about their programs, and the slots that it may fill. Pure;
// job/placement feeds it and executes its orders, which placement_round.h
// decides.
#ifndef SSI_BALANCER_PLACEMENT_QUEUE_H_
#define SSI_BALANCER_PLACEMENT_QUEUE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "balancer/start_up.h"

namespace ssi::balancer {

// What the daemon grants the job.
struct SlotOffer {
  struct Node {
    std::string name;
    unsigned slots = 0;
    std::uint64_t memory_free = 0;
  };
  std::vector<Node> nodes{};  // best first
  Costs link{};
  unsigned home_slots = 1;
  std::uint64_t home_memory_free = 0;
  bool is_login_node = false;
};

struct SlotDemand {
  std::map<std::string, unsigned> used;
  unsigned wanted = 0;
  unsigned used_at_home = 0;
  unsigned waiting = 0;  // held, for a slot or for their turn at home
};

struct ProgramFacts {
  std::string program{};  // runs with the same key are expected to be alike
  std::string file{};     // its executable
  // Name the pipes on its standard input and output, if any.
  std::string input{};
  std::string output{};
};

struct QueuedTask {
  enum class State : std::uint8_t {
    kWaiting,    // held before or during its start-up
    kStarting,   // runs or sleeps at home, and is watched
    kComputing,  // at home, past its start-up
    kPaused,     // held, past its start-up
    kDeparting,
    kAway,
    kResident,  // at home, and left to the balancer
  };
  [[nodiscard]] bool IsHeld() const {
    return state == State::kWaiting || state == State::kPaused;
  }
  [[nodiscard]] bool HasSlot() const {
    return state == State::kDeparting || state == State::kAway;
  }
  [[nodiscard]] bool IsBusyAtHome() const {
    return !IsHeld() && !HasSlot() && busy_samples > 0;
  }
  void Enter(State next, Nanos now) {
    state = next;
    since = now;
  }

  std::int32_t pid = 0;
  std::int32_t parent = 0;
  std::uint64_t number = 0;  // in order of arrival
  ProgramFacts facts;
  State state = State::kWaiting;
  Nanos since{};
  std::string node;  // if it has a slot
  unsigned children = 0;
  unsigned refusals = 0;  // by nodes
  StartUpMeter meter;
  Nanos used{};            // by this program, at home
  Nanos computing_from{};  // `used` when it last began to compute
  Nanos sampled{};
  std::uint64_t memory = 0;
  unsigned busy_samples = 1;  // in a row
  Nanos used_away{};
  std::uint64_t calls = 0;           // forwarded
  std::uint64_t start_up_calls = 0;  // those of its start-up
  Nanos last_busy_away{};
  Nanos protected_until{};  // it is not held before then
};

struct PlacementOrder {
  enum class Kind : std::uint8_t { kRun, kHold, kSend };
  Kind kind{};
  std::int32_t pid = 0;
  std::string node{};
};

// Owner:   Placer.
// Threads: none of its own; a plain value.
class PlacementQueue {
 public:
  using State = QueuedTask::State;
  enum class Outcome : std::uint8_t { kMoved, kNodeRefused, kCannotMove };

  // A program that has used this much CPU time at home is no longer new.
  static constexpr Nanos kLongestStartUp = std::chrono::seconds(3);

  // A run that uses less is not worth watching.
  static constexpr Nanos kShortRun = std::chrono::milliseconds(20);

  void SetOffer(SlotOffer offer) { offer_ = std::move(offer); }
  [[nodiscard]] const SlotOffer& offer() const { return offer_; }

  // Adds a process, or records its exec. `first` has its counters at that
  // moment.
  void Begin(std::int32_t pid, std::int32_t parent, ProgramFacts facts,
             const HomeSample& first, State state, Nanos now);
  void OnSample(std::int32_t pid, const HomeSample& sample, Nanos now);
  // It runs at home, though not by an order, and must not be held for `grace`.
  void OnRunning(std::int32_t pid, State state, Nanos grace, Nanos now);
  void OnSent(std::int32_t pid, Outcome outcome, Nanos now);
  // It is on `node`, whoever sent it. `used` is its total there, running or
  // runnable.
  void OnRemote(std::int32_t pid, const std::string& node, Nanos used,
                std::uint64_t memory, Nanos now);
  // `calls` is the total of those that were forwarded.
  void OnCalls(std::int32_t pid, std::uint64_t calls, Nanos now);
  // `cpu` is its total at home.
  void OnExit(std::int32_t pid, Nanos cpu, Nanos now);
  // Removes a process without learning from it.
  void Forget(std::int32_t pid);

  // Decides what happens now, and assumes that it does.
  std::vector<PlacementOrder> Next(Nanos now);

  [[nodiscard]] std::int64_t size() const { return std::ssize(tasks_); }
  // Whether the job has lately run many programs, and none that could gain by
  // leaving.
  [[nodiscard]] bool RunsOnlyShortPrograms() const {
    return short_runs_ > 200 && demand_.used.empty() && demand_.wanted == 0;
  }
  [[nodiscard]] const SlotDemand& demand() const { return demand_; }
  [[nodiscard]] const QueuedTask* Find(std::int32_t pid) const;
  [[nodiscard]] Plan PlanOf(const std::string& program) const {
    return PlanFor(stats_, program, terms());
  }
  [[nodiscard]] const ProgramStats& stats() const { return stats_; }

 private:
  friend class PlacementRound;

  [[nodiscard]] Terms terms() const;

  SlotOffer offer_;
  SlotDemand demand_;
  ProgramStats stats_;
  std::map<std::int32_t, QueuedTask> tasks_;
  std::map<std::string, Nanos> avoided_until_;  // nodes that have refused
  std::uint64_t arrivals_ = 0;
  std::uint64_t short_runs_ = 0;  // in a row
  Nanos longest_run_{};
  std::uint64_t head_ = 0;  // number of the first task that is held
  Nanos head_since_{};
  unsigned stalls_ = 0;      // in a row
  unsigned overcommit_ = 0;  // held tasks that may go on without a slot
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_PLACEMENT_QUEUE_H_
