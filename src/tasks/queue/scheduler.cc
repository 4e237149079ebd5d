#include "tasks/queue/scheduler.h"

#include <unistd.h>

#include <algorithm>
#include <numeric>
#include <sstream>

#include "base/after.h"
#include "base/files.h"
#include "base/paths.h"

namespace ssi::queue {

namespace {

std::uint32_t TakenOf(const QueuedJob& job) {
  return job.elements().Count(Elements::State::kTaken);
}

// An exclusive job has all CPUs of a worker.
tasks::TaskRequest RequestOn(const Job& job,
                             const std::vector<unsigned>& sizes) {
  tasks::TaskRequest request = RequestOf(job);
  if (job.is_exclusive() && !sizes.empty()) {
    request.cpus_per_rank = std::max(request.cpus_per_rank,
                                     std::ranges::min(sizes) / request.ranks);
  }
  return request;
}

wire::BatchStatus& AddPart(wire::BatchStatus& demand, const std::string& pool,
                           const std::string& name) {
  wire::BatchStatus& part = *demand.add_parts();
  part.set_pid(::getpid());
  part.set_name(name);
  part.set_all_known(true);
  part.mutable_direct()->set_pool(pool);
  return part;
}

// The waiting elements of all jobs of one size make one part.
void AddWaiting(wire::BatchStatus& demand, const std::string& pool,
                const tasks::TaskRequest& request, std::size_t count) {
  constexpr const char* kName = "waiting jobs";
  const auto same = std::ranges::find_if(
      *demand.mutable_parts(), [&](const wire::BatchStatus& part) {
        const wire::DirectBatch& size = part.direct();
        return part.name() == kName && size.pool() == pool &&
               size.cpus() == request.cpus() &&
               size.memory() == request.memory && size.gpus() == request.gpus;
      });
  wire::BatchStatus& part = same != demand.mutable_parts()->end()
                                ? *same
                                : AddPart(demand, pool, kName);
  request.Describe(*part.mutable_direct());
  part.set_lines(part.lines() + count);
  part.mutable_direct()->set_ready(part.lines());
  demand.set_startable(demand.startable() + count);
}

}  // namespace

Scheduler::Scheduler(Loop& loop, const Store& store, Hooks hooks)
    : loop_(loop),
      store_(store),
      hooks_(std::move(hooks)),
      daemon_(loop, ControlSocketPaths()),
      pools_(store, daemon_, [this] { Wake(); }),
      tick_(loop),
      wake_(loop) {
  AllowRest(loop, [this] { return HasJobs(); });
  // Makes the daemon load the pools that have just been taken over.
  wire::Request request;
  request.mutable_workers();
  daemon_.Ask(std::move(request), [this](const auto& /*pools*/) { Tick(); });
}

// A pass looks at all jobs, so with many of them it waits for more news.
void Scheduler::Wake() {
  Rouse(loop_);
  if (!wake_.running()) {
    wake_.Start(std::chrono::milliseconds(20 + jobs_.size() / 2),
                [this] { Tick(); });
  }
}

void Scheduler::Tick() {
  tick_.Start(std::chrono::milliseconds(500), [this] { Tick(); });
  if (std::exchange(is_asking_, true)) {
    return;
  }
  wire::Request request;
  request.mutable_nodes();
  daemon_.Ask(std::move(request), [this](const Result<wire::Response>& answer) {
    if (!answer) {
      hooks_.on_pass(std::unexpected(answer.error()));
      return;
    }
    pools_.OnNodes(answer->nodes());
    // As a handler of its own, which follows a look at the lease.
    loop_.Post([this] {
      is_asking_ = false;
      hooks_.on_pass(Pass());
    });
  });
}

Status Scheduler::Pass() {
  for (const std::uint32_t id : store_.Ids(Store::kActive)) {
    Activate(id);
  }
  const Words requests = store_.Requests();
  for (const std::string& path : requests) {
    SSI_TRY(CarryOut(ReadFile(path).value_or("")));
  }
  wire::Request report;
  wire::BatchStatus& demand = *report.mutable_batch();
  demand.set_pid(::getpid());
  demand.set_is_queue(true);
  for (const auto& [pool, use] : Review()) {
    Offer(pool, use, demand);
  }
  for (const std::string& pool : pools_.ReleaseUnused()) {
    AddPart(demand, pool, "standby");
  }
  daemon_.Ask(std::move(report), [](const auto& /*answer*/) {});
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    SSI_ASSIGN(const bool stays, Settle(at->second));
    at = stays ? std::next(at) : jobs_.erase(at);
  }
  for (const std::string& path : requests) {
    ::unlink(path.c_str());
  }
  std::string text = pools_.StatusText();
  for (const auto& [id, why] : unreadable_) {
    text += fmt::format("problem:    job {}: {}\n", id, why);
  }
  if (std::exchange(status_text_, text) != text) {
    (void)WriteFileAtomically(store_.File("status"), text, 0600);
  }
  return {};
}

// ---- jobs and requests ------------------------------------------------------

Scheduler::Entry* Scheduler::Activate(std::uint32_t id) {
  if (!jobs_.contains(id)) {
    const auto job = QueuedJob::Load(store_, id);
    if (!job) {
      unreadable_[id] = job.error().message;
      return nullptr;
    }
    Rouse(loop_);
    unreadable_.erase(id);
    inactive_.erase(id);
    jobs_[id] = {.job = *job,
                 .may_have_tasks = !(*job)->run_directory().empty()};
  }
  return &jobs_[id];
}

// "cancel - NAME..." or "retry MODE NAME...". Either may unblock other jobs.
Status Scheduler::CarryOut(const std::string& request) {
  std::istringstream words(request);
  std::string verb;
  std::string mode;
  words >> verb >> mode;
  for (std::string word; words >> word;) {
    const JobName name = JobName::Parse(word).value_or(JobName());
    const bool was_active = jobs_.contains(name.id);
    Entry* entry = Activate(name.id);
    if (entry == nullptr) {
      continue;
    }
    SSI_TRY(was_active ? Status() : store_.List(Store::kActive, name.id));
    const auto positions = entry->job->PositionsOf(name);
    if (verb == "retry") {
      entry->job->Retry(positions, mode == "-" ? "" : mode);
    } else if (verb == "cancel") {
      entry->job->EndWaiting(positions, accounting::TaskState::kCancelled, "");
      CancelTaken(*entry, positions);
    }
  }
  for (const std::uint32_t id : store_.Ids(Store::kBlocked)) {
    SSI_TRY(store_.List(Store::kActive, id));
    store_.Unlist(Store::kBlocked, id);
    Activate(id);
  }
  Wake();
  return {};
}

void Scheduler::CancelTaken(const Entry& entry,
                            QueuedJob::Positions positions) {
  for (const std::size_t position : positions) {
    if (entry.job->elements().StateOf(position) == Elements::State::kTaken) {
      entry.run->Cancel(position);
    }
  }
}

// A job that is neither active nor over is blocked.
Dependencies::Other Scheduler::FindOther(std::uint32_t id) {
  if (const auto found = jobs_.find(id); found != jobs_.end()) {
    return {&found->second.job->elements(), false};
  }
  auto& job = inactive_[id];
  job = job ? job : QueuedJob::Load(store_, id).value_or(nullptr);
  return {job ? &job->elements() : nullptr, true};
}

// ---- deciding ---------------------------------------------------------------

std::map<std::string, Scheduler::PoolUse> Scheduler::Review() {
  std::vector<Entry*> order;
  for (auto& [id, entry] : jobs_) {
    order.push_back(&entry);
  }
  std::ranges::stable_sort(order, {}, [](const Entry* entry) {
    return entry->job->job().submitted_at();
  });
  std::map<std::string, PoolUse> uses;
  std::set<std::string_view> names;
  for (Entry* entry : order) {
    QueuedJob& job = *entry->job;
    job.Review(
        {std::bind_front(&Scheduler::FindOther, this),
         !job.elements().IsOver() && !names.insert(job.job().name()).second});
    if (job.ready() + TakenOf(job) == 0 && !entry->may_have_tasks) {
      continue;
    }
    if (const wire::WorkerPool* pool = pools_.PoolFor(job.job())) {
      uses[pool->tag()].entries.push_back(entry);
    }
  }
  for (auto& [pool, use] : uses) {
    use.sizes = pools_.WorkerSizes(pool);
    std::ranges::stable_sort(use.entries, {}, [](const Entry* entry) {
      return entry->job->job().nice();
    });
  }
  return uses;
}

void Scheduler::StartRun(Entry& entry, const PoolUse& use) {
  const Nanos now = SystemClock().Monotonic();
  if (entry.run || now < entry.next_start) {
    return;
  }
  tasks::Options options = TaskOptionsOf(entry.job->job());
  options.request = RequestOn(entry.job->job(), use.sizes);
  entry.run = std::make_shared<JobRun>(loop_, store_, entry.job,
                                       std::move(options), [this] { Wake(); });
  if (const Status started = entry.run->executor().Start(); !started) {
    entry.job->AddMessage(started.error().message);
    entry.run.reset();
    entry.next_start = now + std::chrono::seconds(30);
    return;
  }
  entry.may_have_tasks = false;
}

// Offers only what the present workers can hold, so that jobs start in their
// order and the others cost nothing. Saved elements keep their places.
void Scheduler::Offer(const std::string& pool, const PoolUse& use,
                      wire::BatchStatus& demand) {
  const auto all =
      std::accumulate(use.sizes.begin(), use.sizes.end(), std::size_t{0});
  std::size_t free = all;
  for (Entry* entry : use.entries) {
    if (entry->may_have_tasks) {
      StartRun(*entry, use);
    }
    free -= std::min(free, entry->run ? std::size_t{TakenOf(*entry->job)} *
                                            entry->run->cpus()
                                      : 0);
  }
  for (Entry* entry : use.entries) {
    const QueuedJob& job = *entry->job;
    const tasks::TaskRequest request = RequestOn(job.job(), use.sizes);
    // A job that fits no worker must find that out. One that has found workers
    // of no use must remember.
    const std::size_t least = free == all && (all > 0 || entry->run) ? 1 : 0;
    const std::size_t count =
        std::min(job.ready(), std::max(free / request.cpus(), least));
    free =
        count < job.ready() ? 0 : free - std::min(free, count * request.cpus());
    if (count > 0) {
      StartRun(*entry, use);
    }
    if (entry->run) {
      entry->run->Offer(count, pool);
      wire::BatchStatus& part =
          AddPart(demand, pool, fmt::format("job {}", job.job().id()));
      part.set_lines(TakenOf(job) + count);
      part.set_running(TakenOf(job));
      entry->run->executor().Describe(part);
      demand.set_running(demand.running() + part.running());
    }
    if (count < job.ready()) {
      AddWaiting(demand, pool, request, job.ready() - count);
    }
  }
}

Result<bool> Scheduler::Settle(Entry& entry) {
  QueuedJob& job = *entry.job;
  SSI_TRY(job.Sync());
  accounting::Batch live;
  if (entry.run) {
    live = entry.run->Tick();
    if (entry.run->progress_at() > progress_at_) {
      progress_at_ = entry.run->progress_at();
      hooks_.on_progress();
    }
    entry.run->executor().OnNodes(pools_.nodes());
  }
  if (entry.run && entry.run->IsSpent()) {
    entry.run->Close();
    // It may still owe the daemon an answer.
    After(loop_, std::chrono::seconds(2),
          [run = std::exchange(entry.run, nullptr)] {});
  }
  job.WriteSummary(std::move(live));
  if (entry.run || entry.may_have_tasks ||
      !(job.elements().IsOver() || job.IsBlocked())) {
    return true;
  }
  SSI_TRY(job.IsBlocked() ? store_.List(Store::kBlocked, job.job().id())
                          : Status());
  store_.Unlist(Store::kActive, job.job().id());
  Wake();
  return false;
}

}  // namespace ssi::queue
