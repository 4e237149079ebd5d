// Carries out a pool's plans: runs the batch system's commands and saves the
// pool's file, both on threads, since either can hang.
#ifndef SSI_SLURM_WORKERS_POOL_RUNNER_H_
#define SSI_SLURM_WORKERS_POOL_RUNNER_H_

#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/worker_threads.h"
#include "process/owner_lease.h"
#include "slurm/workers/pool.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

// The latest query of a queue. Its answer serves all pools.
struct SharedQuery {
  Nanos asked_at{};  // on CLOCK_BOOTTIME
  std::shared_future<Result<std::vector<ListedJob>>> answer;
};
// By BatchSystem::SharedQueue().
using SharedQueries = std::map<std::string, SharedQuery>;

// Owner:      the daemon's Pools.
// Threads:    event loop thread only.
// Invariants: one command and one save run at a time. A submission is on disk
//             before its command starts. Without its lease it does nothing.
class PoolRunner {
 public:
  struct Context {
    std::string pools_directory;
    Invitation invitation;
    Nanos timeout = kCommandTimeout;
    // A command or a save has finished, so a new plan is due.
    std::function<void()> on_progress;
    std::function<void(const std::string& node, const std::string& successor)>
        drain;
    // `asked_at` is on CLOCK_BOOTTIME.
    std::function<void(const std::string& node, bool suspended, Nanos asked_at)>
        on_report;
    std::shared_ptr<OwnerLease> lease{};  // null if none could be written
    std::shared_ptr<SharedQueries> queries = std::make_shared<SharedQueries>();
  };
  using OnDone = std::function<void(const Status&)>;

  PoolRunner(Loop& loop, const Clock& clock, PoolRecord record,
             Context context);

  // Returns the pool, advanced to the present.
  Pool& Current();
  [[nodiscard]] const Pool& pool() const { return pool_; }
  // Starts at most one command; the next plan repeats the remaining orders.
  void Execute(Plan plan);
  void Save(OnDone done);

  [[nodiscard]] bool IsBusy() const {
    return activity_ == Activity::kCommand ||
           activity_ == Activity::kDeleting || is_saving_;
  }
  // Whether the daemon can exit without cutting an order short.
  [[nodiscard]] bool IsSettled() const;
  // Whether another daemon has taken the pool over.
  [[nodiscard]] bool IsLost() const { return tenure_ == Tenure::kLost; }
  // Whether a removal is complete.
  [[nodiscard]] bool IsDeleted() const {
    return activity_ == Activity::kDeleted;
  }

 private:
  enum class Activity : std::uint8_t { kNone, kCommand, kDeleting, kDeleted };
  enum class Tenure : std::uint8_t { kHeld, kRenewing, kLost };

  template <typename T>
  void Start(std::function<T()> work, std::function<void(const T&)> then);
  [[nodiscard]] std::shared_ptr<const BatchSystem> System() const;
  [[nodiscard]] std::function<Status()> Preparation() const;
  // Returns whether the pool is certain to be this daemon's.
  bool KeepLease();
  void StartNextCommand();
  void Prepare();
  void Submit();
  SharedQuery& LatestQuery();
  [[nodiscard]] bool CanJoin(const SharedQuery& query) const;
  [[nodiscard]] bool MayQuery(const SharedQuery& latest) const;
  void Query(SharedQuery& latest);
  void AwaitListing(const SharedQuery& query);
  void Delete();
  void Write();

  const Clock& clock_;
  // CLOCK_REALTIME less CLOCK_BOOTTIME, so that the pool's time never jumps.
  Nanos boot_time_;
  Context context_;
  Pool pool_;
  Activity activity_ = Activity::kNone;
  Tenure tenure_ = Tenure::kHeld;
  std::string prepared_directory_;
  std::string queue_;   // its key in `context_.queries`, once needed
  Nanos idle_since_{};  // on CLOCK_BOOTTIME
  Nanos asked_at_{-1};  // its last query, too
  bool has_just_queried_ = false;
  bool is_saving_ = false;
  std::uint64_t saved_revision_ = 0;
  std::vector<OnDone> awaiting_save_;
  WorkerThreads threads_;
};

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_POOL_RUNNER_H_
