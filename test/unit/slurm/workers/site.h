// A simulated batch system with workers and tasks, around the real Pool and
// policy. Its figures come from its own jobs, not from the pool's records.
#ifndef SSI_TEST_UNIT_SLURM_WORKERS_SITE_H_
#define SSI_TEST_UNIT_SLURM_WORKERS_SITE_H_

#include <algorithm>
#include <random>

#include <catch2/catch.hpp>

#include "slurm/workers/policy.h"
#include "slurm/workers/pool_file.h"
#include "slurm/workers/query_schedule.h"

namespace ssi::workers {

struct Site {
  static constexpr double kEpoch = 1.79e9;
  static constexpr unsigned kCpus = 32;
  static constexpr std::uint64_t kMemory = 64;

  struct Allocation {
    std::string id;
    std::string name;
    double appears_at = 0;
    double starts_at = 0;
    double leaves_at = 0;  // by its own clock
    double exits_at = 0;
    ListedJob::Phase end = ListedJob::Phase::kExited;
    unsigned tasks = 0;
    bool is_open = true;
  };

  // The site's behaviour.
  double step = 1;
  double lifetime = 4 * 3600 - 120;
  double longest_wait = 0;
  double shortest_wait = 0;
  double startup = 2;
  double epilog = 1;
  double failure_rate = 0;  // of each kind, for each command
  double preemption_rate = 0;
  bool workers_join = true;
  bool tasks_can_move = true;
  Demand demand{{Need{}}};

  // The figures.
  unsigned submissions = 0;
  unsigned needless_submissions = 0;
  unsigned lost_answers = 0;
  unsigned handovers = 0;
  long most_jobs = 0;
  double shortest_query_gap = 1e9;
  double allocated = 0;  // CPU seconds while there is work
  double used = 0;

  double now = kEpoch;
  double queried_at = 0;
  std::vector<Allocation> jobs;
  std::mt19937 random;
  Pool pool;

  explicit Site(unsigned max) : pool(NewRecord(max), kEpoch) {}

  static PoolRecord NewRecord(unsigned max) {
    PoolRecord record;
    record.set_tag("7a9");
    record.mutable_settings()->set_max(max);
    record.mutable_settings()->set_idle_seconds(300);
    record.mutable_settings()->set_directory("/shared");
    return record;
  }

  Need& tasks() { return demand.needs[0]; }
  double Random() { return std::uniform_real_distribution<>()(random); }
  bool Fails() { return Random() < failure_rate; }
  [[nodiscard]] bool IsOver(const Allocation& job) const {
    return now >= job.exits_at + epilog;
  }
  [[nodiscard]] bool IsUp(const Allocation& job) const {
    return workers_join && now >= job.starts_at + startup && now < job.exits_at;
  }
  [[nodiscard]] long LiveJobs() const {
    return std::ranges::count_if(jobs,
                                 [this](auto& job) { return !IsOver(job); });
  }
  Allocation* Find(const std::string& id) {
    const auto found = std::ranges::find(jobs, id, &Allocation::id);
    return found == jobs.end() ? nullptr : &*found;
  }

  void Restart() {
    pool = Pool(ParsePool(FormatPool(pool.Snapshot())).value(), now);
  }

  void Run(double seconds) {
    for (const double end = now + seconds; now < end;) {
      now += step;
      std::erase_if(jobs,
                    [this](auto& job) { return now > job.exits_at + 300; });
      pool.AdvanceTo(now);
      pool.Observe(RunTasks());
      while (Act()) {
        most_jobs = std::max(most_jobs, LiveJobs());
      }
    }
  }

  // Tasks stay where they are, and waiting ones take free slots.
  std::map<std::string, WorkerNode> RunTasks() {
    auto waiting = static_cast<unsigned>(tasks().count);
    for (auto& job : jobs) {
      job.tasks = IsUp(job) ? std::min(job.tasks, waiting) : 0;
      waiting -= job.tasks;
    }
    std::map<std::string, WorkerNode> nodes;
    for (auto& job : jobs) {
      if (tasks().count > 0 && now >= job.starts_at && !IsOver(job)) {
        allocated += step * kCpus;
      }
      if (!IsUp(job)) {
        continue;
      }
      used += step * job.tasks * tasks().cpus;
      const auto slots =
          static_cast<unsigned>(SlotsIn({job.id, kCpus, kMemory}, tasks()));
      const unsigned more =
          job.is_open ? std::min(waiting, slots - job.tasks) : 0;
      job.tasks += more;
      waiting -= more;
      nodes[job.id] = {WorkerNode::State::kUp,
                       job.id,
                       kCpus,
                       kMemory,
                       job.tasks,
                       job.tasks * tasks().cpus,
                       job.leaves_at,
                       job.is_open};
    }
    return nodes;
  }

  bool Act() {
    const Plan plan = Decide({&pool}, demand)[0];
    pool.Adopt(plan);
    for (const auto& order : plan.drain) {
      Allocation& job = *Find(pool.BeginDrain(order));
      job.is_open = false;
      handovers += order.successor.empty() ? 0U : 1U;
      job.exits_at = tasks_can_move || job.tasks == 0 ? now : job.exits_at;
    }
    if (IsQueryDue(pool)) {
      Query();
    } else if (!plan.cancel.empty()) {
      Cancel(plan.cancel[0]);
    } else if (plan.submits) {
      Submit();
    } else {
      return false;
    }
    return true;
  }

  void Submit() {
    Allocation job{std::to_string(++submissions), pool.BeginSubmit()};
    needless_submissions += tasks().count == 0 ? 1U : 0U;
    if (Fails()) {
      pool.OnSubmitted(
          Fail(Random() < 0.5 ? ErrorCode::kDenied : ErrorCode::kSystem, "no"));
      return;
    }
    const bool is_lost = Fails();
    job.appears_at = now + (is_lost ? 70 * Random() : 0);
    job.starts_at =
        job.appears_at + shortest_wait + longest_wait * Random() * Random();
    job.exits_at = job.leaves_at = job.starts_at + lifetime;
    if (Random() < preemption_rate) {
      job.exits_at -= lifetime * Random();
      job.end = ListedJob::Phase::kPreempted;
    }
    jobs.push_back(job);
    lost_answers += is_lost ? 1U : 0U;
    if (!is_lost) {
      pool.OnSubmitted(job.id);
    } else if (Random() < 0.5) {
      pool.OnSubmitted(Fail(ErrorCode::kSystem, "timeout"));
    } else {
      Restart();
    }
  }

  void Cancel(const Order& order) {
    Allocation* job = Find(pool.BeginCancel(order).id);
    const bool fails = Fails();
    if (job != nullptr && !fails && now < job->exits_at) {
      job->exits_at = now;
      job->end = ListedJob::Phase::kCancelled;
    }
    pool.OnCancelled(order, fails ? Fail(ErrorCode::kSystem, "no") : Status());
  }

  void Query() {
    using Phase = ListedJob::Phase;
    pool.BeginQuery();
    shortest_query_gap =
        std::min(shortest_query_gap, now - std::exchange(queried_at, now));
    Listing listing;
    for (const auto& job : jobs) {
      const Phase phase = IsOver(job)            ? job.end
                          : now >= job.exits_at  ? Phase::kEnding
                          : now >= job.starts_at ? Phase::kRunning
                                                 : Phase::kQueued;
      if (now >= job.appears_at) {
        listing.jobs.push_back({job.id, job.name, phase, "Priority"});
        listing.logs[job.id] = "no route to home";
      }
    }
    pool.OnListed(Fails() ? Fail(ErrorCode::kSystem, "no")
                          : Result<Listing>(listing));
  }
};

}  // namespace ssi::workers

#endif  // SSI_TEST_UNIT_SLURM_WORKERS_SITE_H_
