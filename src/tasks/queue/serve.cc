#include "tasks/queue/serve.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <thread>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "base/files.h"
#include "base/log.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "base/wording.h"
#include "fs/shared/same_file.h"
#include "node/up/cluster_up.h"
#include "node/up/pool_setup.h"
#include "process/owner_lease.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/pool_file.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/queue/client.h"
#include "tasks/queue/own_home.h"
#include "tasks/queue/scheduler.h"

namespace ssi::queue {

namespace {

// So many workers in a row may take over although no task is saved or ends.
constexpr int kMaxIdleTakeovers = 5;
// For submitting a successor, or for cancelling the last jobs.
constexpr Nanos kLongestFarewell = std::chrono::seconds(10);
constexpr double kRetentionSeconds = 30 * 86400;

bool AwaitsOwner(const std::string& /*owner*/) {
  return true;
}

workers::StoredPools PoolsOf(const Store& store) {
  auto directories = AllStateDirs();
  directories.push_back(DirectoryOf(store.path()));
  auto stored = workers::LoadPools(directories);
  std::erase_if(stored.pools, [&store](const workers::PoolRecord& pool) {
    return pool.settings().is_automatic()
               ? !store.ReadTemplate(pool.settings().name())
               : ReadFile(workers::QueueMarkerPath(WorkerDirectory(pool)))
                         .value_or("") != store.path();
  });
  return stored;
}

// Waits for the leases of the queue and of its pools to expire together.
Result<std::unique_ptr<OwnerLease>> AcquireQueue(const Store& store) {
  auto stored = PoolsOf(store);
  std::vector<std::jthread> waits;
  for (const workers::PoolRecord& pool : stored.pools) {
    waits.emplace_back(
        OwnerLease::BreakIfExpired,
        workers::PoolLeasePath(stored.directories[pool.tag()], pool.tag()));
  }
  return OwnerLease::Acquire(store.Lease(), {AwaitsOwner});
}

void TakePoolsOver(const Store& store) {
  up::Report report(false, STDERR_FILENO);
  auto stored = PoolsOf(store);
  for (workers::PoolRecord& pool : stored.pools) {
    if (const Status taken =
            pool.host() == HostName()
                ? Status()
                : up::TakePoolOver(stored.directories[pool.tag()], pool,
                                   report);
        !taken) {
      spdlog::warn("{}", taken.error().message);
    }
  }
}

int CountIdleTakeovers(const Store& store) {
  return ParseNumber<int>(ReadFile(store.File("takeovers")).value_or(""))
      .value_or(0);
}

// Returns why this worker should leave the queue alone, or "".
std::string WhyNotTakeOver(const Store& store, const std::string& directory) {
  if (CountIdleTakeovers(store) >= kMaxIdleTakeovers) {
    return fmt::format("no job has made progress under the last {} that did",
                       kMaxIdleTakeovers);
  }
  const auto stored = PoolsOf(store);
  const auto pool =
      std::ranges::find(stored.pools, directory, workers::WorkerDirectory);
  if (pool == stored.pools.end() || pool->settings().max() == 1) {
    return "its pool has no room for a successor";
  }
  const auto listed = MakeBatchSystem(pool->settings(), directory)->Check();
  return listed || listed.error().message.contains("SubmitJob")
             ? ""
             : "it cannot submit jobs: " + listed.error().message;
}

// Jobs with a run directory may have checkpoints, and blocked ones may need
// others.
void ForgetOldJobs(const Store& store) {
  if (!store.Ids(Store::kBlocked).empty()) {
    return;
  }
  for (const std::uint32_t id : store.Ids(Store::kAll)) {
    const auto summary = accounting::ReadSummary(store.Directory(id));
    if (summary && InSeconds(SystemClock().Real()) <
                       summary->batch.updated_at() + kRetentionSeconds) {
      return;
    }
    if (const auto job = QueuedJob::Load(store, id);
        summary && job && (*job)->elements().IsOver() &&
        ::access((*job)->run_directory().c_str(), F_OK) != 0) {
      std::error_code ignored;
      std::filesystem::remove_all(store.Directory(id), ignored);
    }
  }
}

// Owner: ServeUnderLease().
class Server {
 public:
  Server(Role role, const Store& store)
      : role_(role),
        store_(store),
        scheduler_(loop_, store,
                   {std::bind_front(&Server::OnPass, this), [&store] {
                      ::unlink(store.File("takeovers").c_str());
                    }}) {}

  // Returns whether the queue has become empty.
  Result<bool> Run(OwnerLease& lease) {
    SSI_ASSIGN(
        const auto signals,
        SignalSource::Make(loop_, {SIGTERM}, [this](const auto& /*signal*/) {
          stop_at_ = stop_at_.value_or(
              SystemClock().Monotonic() +
              (role_ == Role::kWorker ? kLongestFarewell : Nanos(0)));
          scheduler_.Wake();
        }));
    // Only clients on this host are noticed at once.
    const UniqueFd changes(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
    std::optional<ReadWatch> watch;
    if (changes.valid()) {
      ::inotify_add_watch(changes.get(), store_.File(Store::kActive).c_str(),
                          IN_CREATE);
      ::inotify_add_watch(changes.get(), store_.File("requests").c_str(),
                          IN_MOVED_TO);
      watch.emplace(loop_, changes.get(), [&] {
        std::array<char, 4096> events{};
        while (::read(changes.get(), events.data(), events.size()) > 0) {
        }
        scheduler_.Wake();
      });
    }
    while (!result_ && loop_.run_one() > 0) {
      SSI_TRY(lease.Confirm());
    }
    return result_.value_or(false);
  }

 private:
  void OnPass(const Status& passed) {
    const Nanos now = SystemClock().Monotonic();
    busy_at_ = scheduler_.HasJobs() ? now : busy_at_;
    if (!passed) {
      result_ = std::unexpected(passed.error());
    } else if (!scheduler_.HasJobs()) {
      if (!scheduler_.pools().IsRemoving() ||
          now > busy_at_ + kLongestFarewell) {
        result_ = !stop_at_;
      }
    } else if ((stop_at_ && now >= *stop_at_) ||
               ((stop_at_ || role_ == Role::kHandOver) &&
                scheduler_.pools().HasSuccessor())) {
      result_ = false;
    }
  }

  Role role_;
  const Store& store_;
  Loop loop_;
  Scheduler scheduler_;
  Nanos busy_at_ = SystemClock().Monotonic();
  std::optional<Nanos> stop_at_;
  std::optional<Result<bool>> result_;
};

// Returns whether the queue has become empty.
Result<bool> ServeUnderLease(Role role, const Store& store,
                             const std::string& path) {
  const auto lease = AcquireQueue(store);
  if (!lease) {
    return lease.error().code == ErrorCode::kRetry
               ? Result<bool>(false)
               : std::unexpected(lease.error());
  }
  const int takeovers =
      role == Role::kWorker ? CountIdleTakeovers(store) + 1 : 0;
  SSI_TRY(WriteFileAtomically(store.File("takeovers"),
                              std::to_string(takeovers), 0600));
  TakePoolsOver(store);
  std::unique_ptr<OwnHome> home;
  if (role != Role::kHome) {
    up::Report report(false, STDERR_FILENO);
    SSI_ASSIGN(const auto key, role == Role::kWorker
                                   ? proto::Key::Load(path + "/key")
                                   : up::EnsureKey(report));
    SSI_ASSIGN(home, OwnHome::Start(store, key));
  }
  spdlog::info("serving {}", store.path());
  SSI_ASSIGN(const bool is_empty, Server(role, store).Run(**lease));
  if (!store.HasWork()) {
    ::unlink(store.File("handed-over").c_str());
    ForgetOldJobs(store);
  }
  return is_empty;
}

}  // namespace

Status Serve(Role role, const std::string& path) {
  LogToStderr("ssi queue", LogLevel::kInfo);
  SetTypedCommand(TypedCommand::kSsibatch);
  BlockSignals({SIGTERM, SIGHUP, SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2});
  RaiseFileLimit();
  (void)!::chdir("/");
  const Store store(role == Role::kWorker
                        ? ReadFile(workers::QueueMarkerPath(path)).value_or("")
                        : path);
  if (store.path().empty() || !store.HasWork()) {
    return {};
  }
  if (const auto why = role == Role::kWorker ? WhyNotTakeOver(store, path) : "";
      !why.empty()) {
    spdlog::warn("this worker does not take the queue over: {}", why);
    return WriteFileAtomically(
        store.File("status"),
        fmt::format("problem:    a worker has not taken the queue over: {}\n",
                    why),
        0600);
  }
  SSI_ASSIGN(const bool was_empty, ServeUnderLease(role, store, path));
  // A client may have seen the lease just before its release.
  return was_empty && store.HasWork()
             ? Fail(ErrorCode::kRetry, "the queue has more work")
             : Status();
}

}  // namespace ssi::queue
