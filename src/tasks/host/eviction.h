// Takes a host's tasks off a node that is needed otherwise or is about to end.
#ifndef SSI_TASKS_HOST_EVICTION_H_
#define SSI_TASKS_HOST_EVICTION_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "tasks/host/hosted_task.h"

namespace ssi::tasks {

using HostedTasks = std::map<std::uint64_t, std::shared_ptr<HostedTask>>;

struct SaveCandidate {
  std::uint64_t task = 0;
  double unsaved_cpu_seconds = 0;
  Nanos save_time{};  // expected
};

// A notice may be too short to save all tasks. Orders them by the work that
// each second of saving preserves; those that exceed `time_left` come last.
// Pure.
std::deque<SaveCandidate> SaveOrder(std::deque<SaveCandidate> tasks,
                                    Nanos time_left);

// Saves share the file server, so too many at once may all end too late.
// `running` has the expected times of those under way, by task. Pure.
bool MayBeginSave(const std::map<std::uint64_t, Nanos>& running,
                  Nanos save_time, Nanos time_left);

// Returns for how long tasks that cannot be saved may run on a node that will
// be killed after `deadline`, which is zero if unknown. Pure.
Nanos TimeToFinish(Nanos deadline);

// Owner:   TaskHost.
// Threads: event loop thread only.
class Eviction {
 public:
  Eviction(HostContext& context, const HostedTasks& tasks)
      : context_(context),
        tasks_(tasks),
        deadline_(context.loop),
        next_round_(context.loop),
        later_(context.loop) {}

  // Saves and stops the tasks, a few at a time. The others run on.
  void Save(const std::string& reason);
  // Likewise, but the others are interrupted after `delay`, and get further
  // tries until then. The earliest of several delays counts.
  void Clear(const std::string& reason, TaskEvent::Cause cause, Nanos delay);
  void OnOver(std::uint64_t task);

  [[nodiscard]] bool is_final() const { return phase_ != Phase::kNodeStays; }
  [[nodiscard]] TaskEvent::Cause cause() const { return cause_; }

 private:
  enum class Phase : std::uint8_t { kNodeStays, kNodeEnds, kOverdue };

  void SaveAllAfter(Nanos pause);
  void Proceed();
  [[nodiscard]] Nanos TimeLeft() const;

  HostContext& context_;
  const HostedTasks& tasks_;
  Phase phase_ = Phase::kNodeStays;
  std::string reason_;
  std::deque<SaveCandidate> queue_;
  std::map<std::uint64_t, Nanos> saving_;
  std::map<std::uint64_t, Nanos> failed_at_;
  TaskEvent::Cause cause_ = TaskEvent::OTHER;
  Nanos ends_at_ = Nanos::max();
  Timer deadline_;
  Timer next_round_;
  Later later_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_EVICTION_H_
