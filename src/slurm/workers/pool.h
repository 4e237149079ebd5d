// The state of one worker pool: its jobs, failures, CPU hours and log. It does
// no I/O. PoolRunner feeds it events, and the policy reads it.
#ifndef SSI_SLURM_WORKERS_POOL_H_
#define SSI_SLURM_WORKERS_POOL_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/version.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/job.h"
#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

struct Order {
  std::uint64_t serial = 0;
  std::string reason{};
  std::string successor{};  // for a drain: a node with room, if any
};

// The policy's decisions for one pool.
struct Plan {
  bool submits = false;
  std::string reason{};  // why it does or does not
  bool has_demand = false;
  bool is_urgent = false;             // no query may delay its orders
  std::set<std::uint64_t> surplus{};  // serials of queued jobs
  std::vector<Order> cancel{};
  std::vector<Order> drain{};
};

struct Listing {
  std::vector<ListedJob> jobs{};
  // QuoteLog() of the jobs that are over and never joined, by id.
  std::map<std::string, std::string> logs{};
};

// Owner:      PoolRunner, or a simulation.
// Invariants: a job that may exist is in jobs(). The owner runs one command at
//             a time, so a listing is newer than all answered submissions.
class Pool {
 public:
  Pool(PoolRecord record, double now);

  // Its jobs are in jobs() instead.
  [[nodiscard]] const PoolRecord& record() const { return record_; }
  [[nodiscard]] const Settings& settings() const { return record_.settings(); }
  [[nodiscard]] const std::vector<Job>& jobs() const { return jobs_; }
  [[nodiscard]] double now() const { return now_; }
  [[nodiscard]] const Plan& plan() const { return plan_; }
  [[nodiscard]] const std::string& query_error() const { return query_error_; }
  // The time that the batch system takes to finish a job whose ssid has exited.
  [[nodiscard]] double epilog_seconds() const { return epilog_seconds_; }
  // Changes whenever a Snapshot() is worth saving.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  [[nodiscard]] PoolRecord Snapshot() const;
  [[nodiscard]] JobHandle HandleOf(const Job& job) const;
  [[nodiscard]] bool IsBeingRemoved() const;
  [[nodiscard]] std::string DescribePause() const;
  // Whether its workers would run another release.
  [[nodiscard]] bool IsOutdated() const {
    return settings().release() != SSI_VERSION;
  }

  void SetState(PoolRecord::State state, const std::string& reason);
  void Configure(Settings settings);
  // Records the work that runs now, for the next daemon.
  void SetWork(const std::vector<Resumable>& running);
  void Log(const std::string& text);

  // Events happen at the time of the latest call.
  void AdvanceTo(double now);
  void Observe(const std::map<std::string, WorkerNode>& nodes_by_job);
  void Adopt(Plan plan);

  // Returns the new job's name. Save the pool before submitting it.
  std::string BeginSubmit();
  void OnSubmitted(const Result<std::string>& id);
  // `age` is the time since another pool has begun this query.
  std::vector<JobHandle> BeginQuery(double age = 0);
  // Returns for each node whether its job is suspended.
  std::map<std::string, bool> OnListed(const Result<Listing>& listing);
  JobHandle BeginCancel(const Order& order);
  void OnCancelled(const Order& order, const Status& status);
  // Returns the node's name.
  std::string BeginDrain(const Order& order);

 private:
  [[nodiscard]] std::string NameOf(std::uint64_t serial) const;
  std::vector<Job>::iterator Find(std::uint64_t serial);
  Job& AddJob(JobRecord record, Job::State state);
  void Enter(Job& job, Job::State state, std::string reason) const;
  void OnJoined(Job& job, const WorkerNode& node);
  void OnPresent(Job& job, const WorkerNode& node);
  void OnAbsent(Job& job);
  void OnDeparture(Job& job, Job::State state);
  void RecoverAbandoned(const Listing& listing);
  // Returns false if the job is gone.
  bool Reconcile(Job& job, const ListedJob* listed, const Listing& listing);
  void OnAlive(Job& job, const ListedJob& listed);
  void OnOver(const Job& job, const ListedJob& listed, const Listing& listing);
  void Abandon(const Job& job);
  void BackOff(const std::string& reason);
  void ResetBackoff();

  PoolRecord record_;
  std::vector<Job> jobs_;  // oldest first
  double now_;
  std::uint64_t inherited_serial_;  // an earlier daemon submitted up to this
  Plan plan_;
  std::string query_error_;
  double epilog_seconds_ = 3;
  std::uint64_t revision_ = 0;
};

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_POOL_H_
