#include "slurm/workers/pool_runner.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "slurm/workers/pool_file.h"
#include "slurm/workers/query_schedule.h"

namespace ssi::workers {

namespace {

constexpr std::size_t kKeptLogs = 50;

Result<Listing> ReadQueue(const SharedQuery& query,
                          const std::set<std::string>& unjoined,
                          const std::string& directory) {
  Listing listing;
  SSI_ASSIGN(listing.jobs, query.answer.get());
  std::set<std::string> live;
  for (auto& job : listing.jobs) {
    if (!job.IsOver()) {
      live.insert(job.id);
    }
    job.is_out_of_memory = job.phase == ListedJob::Phase::kExited &&
                           LogTellsOfMemoryKill(directory, job.id);
  }
  for (const auto& id : unjoined) {
    if (!live.contains(id)) {
      listing.logs[id] = QuoteLog(directory, id);
    }
  }
  PruneLogs(directory, live, kKeptLogs);
  return listing;
}

}  // namespace

PoolRunner::PoolRunner(Loop& loop, const Clock& clock, PoolRecord record,
                       Context context)
    : clock_(clock),
      boot_time_(clock.Real() - clock.Boot()),
      context_(std::move(context)),
      pool_(std::move(record), InSeconds(boot_time_ + clock.Boot())),
      idle_since_(clock.Boot()),
      threads_(loop) {}

Pool& PoolRunner::Current() {
  pool_.AdvanceTo(InSeconds(boot_time_ + clock_.Boot()));
  return pool_;
}

bool PoolRunner::IsSettled() const {
  return !IsBusy() && std::ranges::none_of(pool_.jobs(), [](const Job& job) {
    return job.state == Job::State::kDraining && job.node.guests == 0;
  });
}

bool PoolRunner::KeepLease() {
  const auto& lease = context_.lease;
  if (lease && tenure_ == Tenure::kHeld && lease->IsDue()) {
    tenure_ = Tenure::kRenewing;
    threads_.Run<Status>([lease] { return lease->Confirm(); },
                         [this](const Status& held) {
                           tenure_ = held ? Tenure::kHeld : Tenure::kLost;
                           if (!held) {
                             spdlog::warn("{} pool {}", held.error().message,
                                          pool_.settings().name());
                             context_.on_progress();
                           }
                         });
  }
  return !lease || lease->IsFresh();
}

void PoolRunner::Execute(Plan plan) {
  pool_.Adopt(std::move(plan));
  if (!KeepLease()) {
    return;
  }
  for (const Order& order : pool_.plan().drain) {
    context_.drain(pool_.BeginDrain(order), order.successor);
  }
  if (activity_ == Activity::kNone) {
    StartNextCommand();
  }
  if (pool_.revision() != saved_revision_) {
    Write();
  }
}

void PoolRunner::StartNextCommand() {
  // Queries and orders take turns, so that neither starves while the other
  // hangs.
  const bool orders_first =
      std::exchange(has_just_queried_, false) || pool_.plan().is_urgent;
  const bool has_orders = !pool_.plan().cancel.empty() || pool_.plan().submits;
  if (pool_.IsBeingRemoved() &&
      std::ranges::all_of(pool_.jobs(), [](const Job& job) {
        return job.state == Job::State::kCancelled;
      })) {
    Delete();
  } else if (prepared_directory_ != WorkerDirectory(pool_.record())) {
    Prepare();
  } else if (CanJoin(LatestQuery()) && !pool_.plan().is_urgent) {
    AwaitListing(LatestQuery());
  } else if (MayQuery(LatestQuery()) && !(has_orders && orders_first)) {
    has_just_queried_ = true;
    Query(LatestQuery());
  } else if (!pool_.plan().cancel.empty()) {
    const Order order = pool_.plan().cancel.front();
    Start<Status>(std::bind_front(&BatchSystem::Cancel, System(),
                                  pool_.BeginCancel(order)),
                  std::bind_front(&Pool::OnCancelled, &pool_, order));
  } else if (pool_.plan().submits) {
    Submit();
  }
}

template <typename T>
void PoolRunner::Start(std::function<T()> work,
                       std::function<void(const T&)> then) {
  activity_ = Activity::kCommand;
  threads_.Run<T>(std::move(work),
                  [this, then = std::move(then)](const T& result) {
                    activity_ = Activity::kNone;
                    idle_since_ = clock_.Boot();
                    Current();
                    then(result);
                    context_.on_progress();
                  });
}

std::shared_ptr<const BatchSystem> PoolRunner::System() const {
  return MakeBatchSystem(pool_.settings(), WorkerDirectory(pool_.record()),
                         context_.timeout);
}

std::function<Status()> PoolRunner::Preparation() const {
  return std::bind_front(PrepareWorkerDirectory,
                         WorkerDirectory(pool_.record()), pool_.settings(),
                         context_.invitation);
}

// Tells the workers of an earlier daemon where to find this one.
void PoolRunner::Prepare() {
  Start<Status>(
      [prepare = Preparation(),
       old = std::exchange(prepared_directory_,
                           WorkerDirectory(pool_.record()))] {
        if (!old.empty()) {
          RemoveWorkerDirectory(old);
        }
        return prepare();
      },
      [this](const Status& prepared) {
        if (!prepared) {
          pool_.Log(prepared.error().message);
        }
      });
}

void PoolRunner::Submit() {
  activity_ = Activity::kCommand;
  const auto system = MakeBatchSystem(
      pool_.settings(), WorkerDirectory(pool_.record()), context_.timeout);
  Save([this, system, name = pool_.BeginSubmit()](const Status& saved) {
    Start<Result<std::string>>(
        [saved, name, prepare = Preparation(), system] {
          const Status ready = saved ? prepare() : saved;
          return ready ? system->Submit(name)
                       : Fail(ErrorCode::kDenied, "{}", ready.error().message);
        },
        std::bind_front(&Pool::OnSubmitted, &pool_));
  });
}

SharedQuery& PoolRunner::LatestQuery() {
  if (queue_.empty()) {
    queue_ = System()->SharedQueue();
  }
  if (queue_.empty()) {
    queue_ = pool_.record().tag();
  }
  return (*context_.queries)[queue_];
}

// An older listing could lack a job that this pool has submitted.
bool PoolRunner::CanJoin(const SharedQuery& query) const {
  return query.answer.valid() && !pool_.jobs().empty() &&
         query.asked_at > std::max(idle_since_, asked_at_);
}

bool PoolRunner::MayQuery(const SharedQuery& latest) const {
  return IsQueryDue(pool_) &&
         (!latest.answer.valid() || latest.asked_at == asked_at_ ||
          InSeconds(clock_.Boot() - latest.asked_at) >= kQueryInterval);
}

void PoolRunner::Query(SharedQuery& latest) {
  // It runs on the first thread that waits for it.
  latest = {clock_.Boot(),
            std::async(std::launch::deferred, &BatchSystem::Query, System(),
                       pool_.BeginQuery())};
  AwaitListing(latest);
}

void PoolRunner::AwaitListing(const SharedQuery& query) {
  asked_at_ = query.asked_at;
  pool_.BeginQuery(InSeconds(clock_.Boot() - asked_at_));
  std::set<std::string> unjoined;
  for (const Job& job : pool_.jobs()) {
    if (job.record.node().empty()) {
      unjoined.insert(job.record.id());
    }
  }
  Start<Result<Listing>>(
      [query, unjoined, directory = prepared_directory_] {
        return ReadQueue(query, unjoined, directory);
      },
      [this](const Result<Listing>& listing) {
        for (const auto& [node, suspended] : pool_.OnListed(listing)) {
          context_.on_report(node, suspended, asked_at_);
        }
      });
}

void PoolRunner::Delete() {
  if (is_saving_) {
    return;
  }
  for (const Job& job : pool_.jobs()) {
    if (!job.record.node().empty()) {
      context_.on_report(job.record.node(), false, clock_.Boot());
    }
  }
  Start<int>(
      [directory = WorkerDirectory(pool_.record()),
       path = PoolPath(context_.pools_directory, pool_.record().tag())] {
        RemoveWorkerDirectory(directory);
        return ::unlink(path.c_str());  // else the next daemon tries again
      },
      [this](int) { activity_ = Activity::kDeleted; });
  activity_ = Activity::kDeleting;
}

void PoolRunner::Save(OnDone done) {
  if (activity_ >= Activity::kDeleting) {
    done({});
    return;
  }
  awaiting_save_.push_back(std::move(done));
  Write();
}

void PoolRunner::Write() {
  if (is_saving_ || activity_ >= Activity::kDeleting) {
    return;
  }
  is_saving_ = true;
  saved_revision_ = pool_.revision();
  threads_.Run<Status>(
      [directory = context_.pools_directory, lease = context_.lease,
       record = pool_.Snapshot()]() -> Status {
        SSI_TRY(lease ? lease->Confirm() : Status());
        return WritePool(directory, record);
      },
      [this, waiting = std::exchange(awaiting_save_, {})](const Status& saved) {
        is_saving_ = false;
        if (!saved) {
          spdlog::warn("pool {}: {}", pool_.settings().name(),
                       saved.error().message);
        }
        if (!awaiting_save_.empty()) {
          Write();
        }
        for (const auto& done : waiting) {
          done(saved);
        }
        context_.on_progress();
      });
}

}  // namespace ssi::workers
