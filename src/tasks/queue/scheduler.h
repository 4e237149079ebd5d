// Serves a queue: reads new jobs and requests, decides which elements start
// next, and tells the daemon how many workers they need.
#ifndef SSI_TASKS_QUEUE_SCHEDULER_H_
#define SSI_TASKS_QUEUE_SCHEDULER_H_

#include <map>
#include <memory>

#include "base/routine_timer.h"
#include "tasks/queue/job_run.h"
#include "tasks/queue/queue_pools.h"

namespace ssi::queue {

// Owner:      Serve(), which holds the queue's lease.
// Threads:    event loop thread only.
// Invariants: a result is in its job's journal before its run directory forgets
// it.
class Scheduler {
 public:
  struct Hooks {
    // After each pass. After an error it must not go on.
    std::function<void(const Status&)> on_pass;
    std::function<void()> on_progress;  // a task was saved or has ended
  };

  Scheduler(Loop& loop, const Store& store, Hooks hooks);

  // Makes a pass soon.
  void Wake();
  [[nodiscard]] bool HasJobs() const { return !jobs_.empty(); }
  [[nodiscard]] const QueuePools& pools() const { return pools_; }

 private:
  struct Entry {
    std::shared_ptr<QueuedJob> job;
    std::shared_ptr<JobRun> run{};
    bool may_have_tasks = false;  // of an earlier owner
    Nanos next_start{};
  };
  // What a pass has found out about a pool.
  struct PoolUse {
    std::vector<unsigned> sizes;
    std::vector<Entry*> entries;
  };

  void Tick();
  Status Pass();
  Entry* Activate(std::uint32_t id);
  Status CarryOut(const std::string& request);
  static void CancelTaken(const Entry& entry, QueuedJob::Positions positions);
  Dependencies::Other FindOther(std::uint32_t id);
  std::map<std::string, PoolUse> Review();
  void StartRun(Entry& entry, const PoolUse& use);
  void Offer(const std::string& pool, const PoolUse& use,
             wire::BatchStatus& demand);
  // Returns whether the job stays active.
  Result<bool> Settle(Entry& entry);

  Loop& loop_;
  const Store& store_;
  Hooks hooks_;
  proto::ControlLink daemon_;
  QueuePools pools_;
  std::map<std::uint32_t, Entry> jobs_;
  std::map<std::uint32_t, std::shared_ptr<QueuedJob>>
      inactive_;                                     // that others depend on
  std::map<std::uint32_t, std::string> unreadable_;  // why
  std::string status_text_;
  double progress_at_ = InSeconds(SystemClock().Real());
  bool is_asking_ = false;
  RoutineTimer tick_;
  Timer wake_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_SCHEDULER_H_
