#include "node/pools/pools.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/environment.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "node/control/job_router.h"
#include "node/membership/self.h"
#include "node/pools/home_addresses.h"
#include "proto/key_line.h"
#include "slurm/workers/describe.h"
#include "slurm/workers/policy.h"
#include "slurm/workers/pool_file.h"

namespace ssi {

namespace {

using workers::PoolRecord;

constexpr Nanos kPoolTick = std::chrono::seconds(1);
constexpr Nanos kPoolLockRetry = std::chrono::seconds(10);
// `ssictl down` kills a daemon that has not exited 10 s after it has left.
constexpr Nanos kPoolStopLimit = std::chrono::seconds(8);
constexpr double kJustJoinedSeconds = 10;

// Returns the pool's state after a request, and the entry for its log.
std::pair<PoolRecord::State, std::string> RequestedState(
    const wire::WorkersRequest& request) {
  switch (request.action()) {
    case wire::WorkersRequest::PAUSE:
      return {PoolRecord::PAUSED, "paused by the user"};
    case wire::WorkersRequest::RESUME:
      return {PoolRecord::ACTIVE, "resumed by the user"};
    default:
      return {request.force() ? PoolRecord::CANCELLING : PoolRecord::REMOVING,
              "removed by the user"};
  }
}

// Returns null if the disk is full: the pool's jobs must still be looked after.
Result<std::shared_ptr<OwnerLease>> LeasePool(const std::string& directory,
                                              const std::string& tag) {
  (void)MakeMissingDirectories(directory);
  auto lease = OwnerLease::Acquire(workers::PoolLeasePath(directory, tag), {});
  if (!lease && lease.error().code == ErrorCode::kRetry) {
    return Fail(ErrorCode::kRetry, "another ssid runs your pools: {}",
                lease.error().message);
  }
  return std::move(lease).value_or(nullptr);
}

bool OnlyReads(const wire::WorkersRequest& request) {
  return request.action() == wire::WorkersRequest::LIST ||
         request.action() == wire::WorkersRequest::LOG;
}

std::unexpected<Error> BeingRemoved(const workers::Pool& pool) {
  return Fail(ErrorCode::kRetry,
              "pool {0} is being removed; `ssictl workers remove {0}` waits "
              "for that",
              pool.settings().name());
}

Status CheckRepeatedAdd(const workers::Pool& pool,
                        const workers::Settings& added) {
  if (pool.IsBeingRemoved()) {
    return BeingRemoved(pool);
  }
  if (!HaveSameJobs(pool.settings(), added)) {
    return Fail(ErrorCode::kInvalid,
                "pool {} has other job options: remove it first, or choose "
                "another --name",
                pool.settings().name());
  }
  if (!pool.jobs().empty() &&
      pool.settings().directory() != added.directory()) {
    return Fail(ErrorCode::kInvalid,
                "pool {} has jobs that use --dir {}: repeat that option, or "
                "remove the pool first",
                pool.settings().name(), pool.settings().directory());
  }
  return {};
}

}  // namespace

Pools::Pools(Loop& loop, const Clock& clock, wire::NodeInfo self,
             const proto::Key& key, BatchList& batches, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      self_(std::move(self)),
      key_(key),
      hooks_(std::move(hooks)),
      survey_(clock, batches, hooks_.work),
      tick_(loop),
      retry_(loop),
      stop_limit_(loop) {}

void Pools::Start() {
  // A daemon in an allocation ends with it.
  if (!self_.pool_tag().empty() || RuntimeDir() == SlurmJobDir()) {
    return;
  }
  // An ssid that is stopping may still hold the pools' leases.
  if (const Status loaded = Load(Intent::kResume);
      !loaded && loaded.error().code == ErrorCode::kRetry &&
      clock_.Real() - Nanos(self_.incarnation()) < std::chrono::minutes(5)) {
    retry_.Start(kPoolLockRetry, [this] { Start(); });
  }
}

Status Pools::Load(Intent intent) {
  auto [stored, errors, directories] = workers::LoadPools(AllStateDirs());
  std::erase_if(stored, [this](const PoolRecord& pool) {
    return pool.host() != HostName() ||
           std::ranges::any_of(runners_, [&pool](const auto& runner) {
             return runner->pool().record().tag() == pool.tag();
           });
  });
  if (stored.empty() && intent == Intent::kResume) {
    return {};
  }
  const bool were_added_here = std::ranges::all_of(
      stored, [this](const auto& pool) { return pool.node() == self_.name(); });
  if (!were_added_here && self_.address().starts_with("127.")) {
    return Fail(ErrorCode::kDenied,
                "workers cannot reach this ssid, so it does not run your "
                "pools; stop a trial cluster with `ssictl local down`");
  }
  tick_.Start({}, [this] { Tick(); });
  for (const PoolRecord& record : stored) {
    SSI_TRY(Resume(directories[record.tag()], record.tag()));
  }
  return {};
}

Status Pools::Resume(const std::string& directory, const std::string& tag) {
  SSI_ASSIGN(auto lease, LeasePool(directory, tag));
  // Again, now that nobody else writes it.
  if (auto record = workers::ReadPool(workers::PoolPath(directory, tag));
      record && record->host() == HostName()) {
    spdlog::info("resuming pool {}", record->settings().name());
    Run(directory, std::move(lease), *std::move(record))
        .Current()
        .Log("ssid has restarted");
  }
  return {};
}

workers::PoolRunner& Pools::Run(const std::string& directory,
                                std::shared_ptr<OwnerLease> lease,
                                PoolRecord record) {
  record.set_has_lease(lease != nullptr);
  workers::PoolRunner::Context context;
  context.pools_directory = directory;
  context.lease = std::move(lease);
  context.invitation = {proto::KeyLine(key_), HomeFile(self_)};
  context.on_progress = [this] {
    tick_.Start({}, [this] { Tick(); });
  };
  context.drain = std::bind_front(DrainWorker, hooks_.work.ask);
  context.on_report = hooks_.on_report;
  context.queries = queries_;
  return *runners_.emplace_back(std::make_unique<workers::PoolRunner>(
      loop_, clock_, std::move(record), std::move(context)));
}

// ---- the policy -------------------------------------------------------------

void Pools::Tick() {
  std::erase_if(runners_, std::mem_fn(&workers::PoolRunner::IsDeleted));
  has_lost_pool_ |=
      std::erase_if(runners_, std::mem_fn(&workers::PoolRunner::IsLost)) > 0;
  if (!runners_.empty()) {
    tick_.Start(kPoolTick, [this] { Tick(); });
    auto plans = MakePlans();
    for (std::size_t i = 0; i < runners_.size(); ++i) {
      runners_[i]->Execute(is_stopping_ ? DecideAtShutdown(runners_[i]->pool())
                                        : std::move(plans[i]));
    }
  }
  if (std::ranges::all_of(runners_, &workers::PoolRunner::IsSettled)) {
    FinishStop();
  }
}

std::vector<workers::Plan> Pools::MakePlans() {
  const Workload work = survey_.Look();
  const auto resumables = survey_.Resumables(work);
  const wire::NodesResponse nodes = hooks_.nodes();
  std::vector<const workers::Pool*> pools;
  PoolNodes ours;
  for (const auto& runner : runners_) {
    workers::Pool& pool = runner->Current();
    pool.Observe(WorkersOf(pool.record().tag(), work, nodes, pool.now()));
    if (!is_stopping_) {  // a shutdown of the machine ends the work too
      pool.SetWork(resumables);
    }
    if (pool.IsOutdated() && pool.record().state() == PoolRecord::ACTIVE) {
      pool.SetState(PoolRecord::PAUSED,
                    fmt::format("paused because its workers would run ssi {}: "
                                "repeat `ssictl workers add` to upgrade them",
                                pool.settings().release()));
    }
    for (const auto& job : pool.jobs()) {
      ours.all.insert(job.record.node());
      if (pool.now() - job.record.joined_at() < kJustJoinedSeconds) {
        ours.just_joined.insert(job.record.node());
      }
    }
    pools.push_back(&pool);
  }
  return workers::Decide(pools, MeasureDemand(work, nodes, ours));
}

void Pools::Stop() {
  for (const auto& runner : runners_) {  // forget work that has just finished
    runner->Current().SetWork(survey_.Resumables(survey_.Look()));
  }
  is_stopping_ = true;
  tick_.Start({}, [this] { Tick(); });
}

void Pools::AwaitStop(std::function<void()> then) {
  on_stopped_ = std::move(then);
  stop_limit_.Start(kPoolStopLimit, [this] { FinishStop(); });
  Tick();
}

void Pools::FinishStop() {
  if (on_stopped_) {
    std::exchange(on_stopped_, {})();
  }
}

// ---- requests ---------------------------------------------------------------

bool Pools::MakeLoginNode() const {
  return has_lost_pool_ || !runners_.empty();
}

void Pools::AddTo(wire::NodesResponse& nodes) const {
  for (const auto& runner : runners_) {
    *nodes.add_pools() = workers::Describe(runner->pool());
  }
}

void Pools::OnRequest(const wire::WorkersRequest& request,
                      const Respond& respond) {
  const auto changed = Apply(request);
  if (!changed) {
    respond(ErrorResponse(changed.error().message));
    return;
  }
  if (OnlyReads(request)) {
    respond(
        Answer(request.name(), request.action() == wire::WorkersRequest::LOG));
    return;
  }
  const std::string name =
      changed->size() == 1 ? changed->front()->pool().settings().name() : "";
  const auto unsaved = std::make_shared<std::size_t>(changed->size());
  // One pool may be gone before another has been saved.
  const auto removed = request.action() == wire::WorkersRequest::REMOVE
                           ? std::optional(Answer(name, false))
                           : std::nullopt;
  for (auto* runner : *changed) {
    runner->Save([this, unsaved, name, removed, respond](const Status& saved) {
      if (*unsaved > 0 && (!saved || --*unsaved == 0)) {
        *unsaved = 0;
        respond(saved
                    ? removed.value_or(Answer(name, false))
                    : ErrorResponse("the change lasts only until ssid exits: " +
                                    saved.error().message));
      }
    });
  }
  Tick();
}

Result<Pools::Runners> Pools::Apply(const wire::WorkersRequest& request) {
  if (is_stopping_) {
    return Fail(ErrorCode::kRetry, "ssid is stopping; try again afterwards");
  }
  if (!wire::WorkersRequest::Action_IsValid(request.action())) {
    return Fail(ErrorCode::kUnsupported,
                "this ssid does not support the request");
  }
  if (request.action() == wire::WorkersRequest::ADD) {
    SSI_TRY(Load(Intent::kAdd));
    return Add(request.settings());
  }
  SSI_TRY(Load(Intent::kResume));
  SSI_ASSIGN(Runners selected, Select(request.name()));
  if (OnlyReads(request)) {
    return selected;
  }
  if (selected.empty()) {
    return Fail(ErrorCode::kInvalid,
                "this machine has no pool (see ssictl workers add --help)");
  }
  if (request.action() != wire::WorkersRequest::REMOVE) {
    const workers::Pool& first = selected.front()->pool();
    std::erase_if(selected, [](auto* r) { return r->pool().IsBeingRemoved(); });
    if (selected.empty()) {
      return BeingRemoved(first);
    }
  }
  const auto [state, entry] = RequestedState(request);
  for (auto* runner : selected) {
    runner->Current().SetState(state, entry);
  }
  return selected;
}

Result<Pools::Runners> Pools::Select(const std::string& name) const {
  Runners selected;
  for (const auto& runner : runners_) {
    if (name.empty() || runner->pool().settings().name() == name) {
      selected.push_back(runner.get());
    }
  }
  if (selected.empty() && !name.empty()) {
    return Fail(ErrorCode::kInvalid,
                "this machine has no pool {} (see ssictl workers)", name);
  }
  return selected;
}

Result<Pools::Runners> Pools::Add(const std::string& settings_bytes) {
  workers::Settings settings;
  if (!settings.ParseFromString(settings_bytes) ||
      settings.release() != SSI_VERSION) {
    return Fail(ErrorCode::kUnsupported,
                "this ssid is of another release: upgrade it with `ssictl up`");
  }
  for (const auto& runner : runners_) {
    if (NamesPool(settings, runner->pool().settings())) {
      SSI_TRY(CheckRepeatedAdd(runner->pool(), settings));
      settings.set_name(runner->pool().settings().name());
      runner->Current().Configure(settings);
      return Runners{runner.get()};
    }
  }
  for (int n = 1; Select(settings.name()); ++n) {
    settings.set_name(settings.system() + (n > 1 ? std::to_string(n) : ""));
  }
  PoolRecord record;
  record.set_tag(fmt::format("{:08x}", RandomId() >> 32));
  record.set_host(HostName());
  record.set_node(self_.name());
  record.set_added_at(InSeconds(clock_.Real()));
  SSI_ASSIGN(const std::string state,
             UseStateDir(ValueIn(
                 {settings.environment().begin(), settings.environment().end()},
                 kStateDirVariable)));
  const std::string directory = workers::PoolsDirectory(state);
  SSI_ASSIGN(auto lease, LeasePool(directory, record.tag()));
  workers::PoolRunner& runner =
      Run(directory, std::move(lease), std::move(record));
  runner.Current().Configure(settings);
  return Runners{&runner};
}

wire::Response Pools::Answer(const std::string& name, bool with_log) const {
  wire::Response response;
  wire::WorkersResponse& answer = *response.mutable_workers();
  std::set<std::string> notes;
  for (const auto* runner : Select(name).value_or(Runners())) {
    const PoolRecord& record = runner->pool().record();
    auto& shown = *answer.add_pools() = workers::Describe(runner->pool());
    for (int i = 0; with_log && i < record.log_size(); ++i) {
      wire::HistoryEntry& entry = *shown.add_log();
      entry.set_time(record.log(i).time());
      entry.set_text(record.log(i).text());
    }
    for (const auto& work : record.work()) {
      if (work.lost_at() > 0) {
        notes.insert("unfinished when ssid stopped; continue with: " +
                     ValidUtf8(work.command()));
      }
    }
  }
  answer.mutable_notes()->Add(notes.begin(), notes.end());
  return response;
}

}  // namespace ssi
