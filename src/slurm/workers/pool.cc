#include "slurm/workers/pool.h"

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/text_format.h"

namespace ssi::workers {

namespace {

using enum Job::State;

constexpr double kFirstBackoff = 60;
constexpr double kLongestBackoff = 3600;
constexpr unsigned kMaxFailedStarts = 3;
// A submission whose answer was lost may still reach the queue for this long.
constexpr double kSubmitLimit = 70;
constexpr double kRejoinLimit = 60;
constexpr double kLongestEpilog = 24;
constexpr double kConfirmationLifetime = 600;
constexpr int kLogEntries = 300;
constexpr int kQueueWaits = 5;
constexpr int kRemembered = 32;

void KeepNewest(auto* list, int count) {
  list->erase(list->begin(), list->end() - std::min(count, list->size()));
}

// A job that the user has renamed no longer belongs to the pool.
const ListedJob* FindListed(const Listing& listing, const JobHandle& job) {
  const auto found = std::ranges::find_if(listing.jobs, [&](const auto& each) {
    return each.name == job.name && (job.id.empty() || each.id == job.id);
  });
  return found == listing.jobs.end() ? nullptr : &*found;
}

}  // namespace

Pool::Pool(PoolRecord record, double now)
    : record_(std::move(record)),
      now_(now),
      inherited_serial_(record_.last_serial()) {
  // The clock may have been set back.
  record_.set_queried_at(std::min(record_.queried_at(), now));
  record_.set_backoff_until(
      std::min(record_.backoff_until(), now + record_.backoff_seconds()));
  for (JobRecord job : record_.jobs()) {
    job.set_submitted_at(std::min(job.submitted_at(), now));
    const Job::State known = job.node().empty() ? kQueued : kRejoining;
    AddJob(job, job.id().empty() ? kUnanswered : known).reason =
        "not seen since ssid restarted";
  }
  record_.clear_jobs();
  for (auto& work : *record_.mutable_work()) {
    work.set_lost_at(work.lost_at() > 0 ? work.lost_at() : now);
  }
}

PoolRecord Pool::Snapshot() const {
  PoolRecord snapshot = record_;
  for (const Job& job : jobs_) {
    *snapshot.add_jobs() = job.record;
  }
  return snapshot;
}

std::string Pool::NameOf(std::uint64_t serial) const {
  return fmt::format("ssi-{}-{}", record_.tag(), serial);
}

JobHandle Pool::HandleOf(const Job& job) const {
  return {job.record.id(), NameOf(job.record.serial()),
          now_ - job.confirmed_at < kConfirmationLifetime};
}

bool Pool::IsBeingRemoved() const {
  return record_.state() == PoolRecord::REMOVING ||
         record_.state() == PoolRecord::CANCELLING;
}

std::vector<Job>::iterator Pool::Find(std::uint64_t serial) {
  return std::ranges::find(jobs_, serial,
                           [](const Job& job) { return job.record.serial(); });
}

Job& Pool::AddJob(JobRecord record, Job::State state) {
  return jobs_.emplace_back(Job{.record = std::move(record),
                                .state = state,
                                .since = now_,
                                .needed_at = now_});
}

void Pool::Enter(Job& job, Job::State state, std::string reason) const {
  if (std::exchange(job.state, state) != state) {
    job.since = now_;
  }
  job.reason = std::move(reason);
  job.resists_cancel = false;
}

void Pool::Log(const std::string& text) {
  LogEntry& entry = *record_.add_log();
  entry.set_time(now_);
  entry.set_text(ValidUtf8(text));
  KeepNewest(record_.mutable_log(), kLogEntries);
  ++revision_;
}

// After an upgrade, the reason names the cure, and `resume` would not help.
std::string Pool::DescribePause() const {
  const std::string& reason = record_.pause_reason();
  return IsOutdated() ? reason
                      : reason + "; continue with `ssictl workers resume`";
}

void Pool::SetState(PoolRecord::State state, const std::string& reason) {
  record_.set_state(state);
  record_.set_pause_reason(state == PoolRecord::PAUSED ? reason : "");
  if (state == PoolRecord::ACTIVE) {
    record_.clear_failed_starts();
    record_.clear_ended();
    ResetBackoff();
  }
  Log(reason);
}

void Pool::Configure(Settings settings) {
  if (!std::ranges::equal(settings.ssid_options(),
                          record_.settings().ssid_options())) {
    record_.clear_cpus();  // they can change a worker's size
    record_.clear_memory();
  }
  if (record_.gpus() == 0) {
    record_.clear_gpus();  // the workers of older releases report none
  }
  *record_.mutable_settings() = std::move(settings);
  SetState(PoolRecord::ACTIVE,
           fmt::format("added with --max {}", record_.settings().max()));
}

void Pool::SetWork(const std::vector<Resumable>& running) {
  constexpr double kShortestRun = 5;
  constexpr double kReminderLifetime = 7 * 86400;
  google::protobuf::RepeatedPtrField<Resumable> work;
  for (const auto& old : record_.work()) {
    if (old.lost_at() > 0 && now_ - old.lost_at() < kReminderLifetime &&
        !std::ranges::contains(running, old.key(), &Resumable::key)) {
      *work.Add() = old;
    }
  }
  for (const auto& each : running) {
    if (now_ - each.started_at() > kShortestRun && work.size() < kRemembered) {
      *work.Add() = each;
    }
  }
  if (!std::ranges::equal(work, record_.work(), {}, &Resumable::key,
                          &Resumable::key)) {
    ++revision_;
  }
  record_.mutable_work()->Swap(&work);
}

// Failures during a backoff have the same cause, and do not extend it.
void Pool::BackOff(const std::string& reason) {
  if (now_ >= record_.backoff_until()) {
    record_.set_backoff_seconds(std::clamp(2 * record_.backoff_seconds(),
                                           kFirstBackoff, kLongestBackoff));
    record_.set_backoff_until(now_ + record_.backoff_seconds());
  }
  record_.set_backoff_reason(reason);
  Log(fmt::format("{}; no submission for {}", reason,
                  FormatDuration(InNanos(record_.backoff_until() - now_))));
}

void Pool::ResetBackoff() {
  record_.clear_backoff_seconds();
  record_.clear_backoff_until();
  record_.clear_backoff_reason();
}

void Pool::AdvanceTo(double now) {
  const double passed = now - std::exchange(now_, now);
  for (Job& job : jobs_) {
    if (job.IsMember()) {
      job.record.set_cpu_seconds(job.record.cpu_seconds() +
                                 passed * job.node.cpus);
      record_.set_used_cpu_seconds(record_.used_cpu_seconds() +
                                   passed * job.node.busy_cpus);
    } else if (job.state == kSuspended && job.ends_at > 0) {
      job.ends_at += passed;
    }
  }
}

void Pool::Adopt(Plan plan) {
  plan_ = std::move(plan);
  for (Job& job : jobs_) {
    if (!plan_.surplus.contains(job.record.serial())) {
      job.needed_at = now_;
    }
  }
}

// ---- membership -------------------------------------------------------------

void Pool::Observe(const std::map<std::string, WorkerNode>& nodes_by_job) {
  for (Job& job : jobs_) {
    const auto found = nodes_by_job.find(job.record.id());
    if (job.state == kCancelled || job.record.id().empty()) {
      continue;
    }
    if (found != nodes_by_job.end() && job.record.node().empty()) {
      OnJoined(job, found->second);
    }
    if (found == nodes_by_job.end() ||
        found->second.state == WorkerNode::State::kDown) {
      OnAbsent(job);
    } else {
      OnPresent(job, found->second);
    }
  }
}

void Pool::OnJoined(Job& job, const WorkerNode& node) {
  const double waited = now_ - job.record.submitted_at();
  job.record.set_node(node.name);
  job.record.set_joined_at(now_);
  job.record.set_cpus(node.cpus);
  job.record.set_memory(node.memory);
  job.record.set_gpus(node.gpus);
  if (job.ends_at == 0 && settings().time_limit() > 0) {
    job.ends_at = now_ + settings().time_limit();
  }
  record_.set_cpus(std::max(record_.cpus(), node.cpus));
  record_.set_memory(std::max(record_.memory(), node.memory));
  record_.set_gpus(std::max(record_.gpus(), node.gpus));
  record_.add_queue_waits(waited);
  KeepNewest(record_.mutable_queue_waits(), kQueueWaits);
  record_.clear_failed_starts();
  Enter(job, kRunning, "");
  Log(fmt::format("job {} joined as {} after {}, with {} CPU{} and {}",
                  job.record.id(), node.name, FormatDuration(InNanos(waited)),
                  node.cpus, node.cpus == 1 ? "" : "s",
                  FormatSize(node.memory)));
}

void Pool::OnPresent(Job& job, const WorkerNode& node) {
  if (node.state == WorkerNode::State::kLeaving) {
    OnDeparture(job, kLeaving);
  } else if (node.state == WorkerNode::State::kSuspended) {
    if (job.state != kSuspended) {
      Log(fmt::format("job {} is suspended", job.record.id()));
    }
    Enter(job, kSuspended, "");
    if (node.guests == 0) {
      return;  // the membership may drop the load of a silent node
    }
  } else if (!job.IsMember()) {
    Log(fmt::format("job {} is back", job.record.id()));
    Enter(job, kRunning, "");
  }
  job.node = node;
  if (node.guests > 0 && std::exchange(job.worked_at, now_) == 0) {
    ResetBackoff();
  }
}

void Pool::OnAbsent(Job& job) {
  if (job.IsMember() ||
      (job.state == kRejoining && now_ - job.since > kRejoinLimit)) {
    OnDeparture(job, kDeparted);
  }
}

void Pool::OnDeparture(Job& job, Job::State state) {
  constexpr double kReportLag = 5;
  std::string reason = job.reason;
  if (job.state == kRunning || job.state == kSuspended) {
    const double idle = now_ - std::max(job.worked_at, job.record.joined_at());
    if (job.node.leaves_at > 0 && now_ + kReportLag >= job.node.leaves_at) {
      reason = "its time limit is near";
    } else if (job.node.guests == 0 &&
               idle + kReportLag >= settings().idle_seconds()) {
      reason = "it was idle";
    } else {
      reason = state == kLeaving ? "it was told to stop" : "its node is down";
    }
    Log(fmt::format("job {} ends: {}", job.record.id(), reason));
  }
  Enter(job, state, reason);
}

std::string Pool::BeginDrain(const Order& order) {
  Job& job = *Find(order.serial);
  if (job.state != kDraining) {
    Log(fmt::format("releasing job {}: {}", job.record.id(), order.reason));
  }
  Enter(job, kDraining, order.reason);
  job.drained_at = now_;
  return job.record.node();
}

// ---- the batch system -------------------------------------------------------

std::string Pool::BeginSubmit() {
  record_.set_last_serial(record_.last_serial() + 1);
  JobRecord job;
  job.set_serial(record_.last_serial());
  job.set_submitted_at(now_);
  AddJob(job, kSubmitting).reason = plan_.reason;
  ++revision_;
  return NameOf(job.serial());
}

void Pool::OnSubmitted(const Result<std::string>& id) {
  const auto job = Find(record_.last_serial());
  if (id) {
    job->record.set_id(*id);
    job->confirmed_at = now_;
    Log(fmt::format("submitted job {}: {}", *id, job->reason));
    Enter(*job, kQueued, "");
    return;
  }
  BackOff("a submission failed: " + id.error().message);
  if (id.error().code == ErrorCode::kDenied) {
    Abandon(*job);
    jobs_.erase(job);
  } else {
    Enter(*job, kUnanswered, "it counts until the queue has been read");
  }
}

void Pool::Abandon(const Job& job) {
  record_.add_abandoned(job.record.serial());
  KeepNewest(record_.mutable_abandoned(), kRemembered);
}

JobHandle Pool::BeginCancel(const Order& order) {
  Job& job = *Find(order.serial);
  job.cancelled_at = now_;
  return HandleOf(job);
}

void Pool::OnCancelled(const Order& order, const Status& status) {
  const auto job = Find(order.serial);
  if (!status) {
    job->reason = "could not be cancelled: " + status.error().message;
    job->resists_cancel = true;
    Log(fmt::format("job {} {}", job->record.id(), job->reason));
    return;
  }
  Log(fmt::format("cancelled job {}: {}", job->record.id(), order.reason));
  Enter(*job, kCancelled, order.reason);
}

std::vector<JobHandle> Pool::BeginQuery(double age) {
  record_.set_queried_at(now_ - age);
  ++revision_;
  std::vector<JobHandle> handles;
  for (const Job& job : jobs_) {
    handles.push_back(HandleOf(job));
  }
  return handles;
}

std::map<std::string, bool> Pool::OnListed(const Result<Listing>& listing) {
  std::map<std::string, bool> suspended;
  if (!listing) {
    const auto error = "the queue cannot be read: " + listing.error().message;
    if (std::exchange(query_error_, error) != error) {
      Log(error);
    }
    return suspended;
  }
  query_error_.clear();
  RecoverAbandoned(*listing);
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    const ListedJob* listed = FindListed(*listing, HandleOf(*job));
    if (!job->record.node().empty()) {
      suspended[job->record.node()] =
          listed != nullptr && listed->phase == ListedJob::Phase::kSuspended;
    }
    job = Reconcile(*job, listed, *listing) ? job + 1 : jobs_.erase(job);
  }
  return suspended;
}

void Pool::RecoverAbandoned(const Listing& listing) {
  auto& serials = *record_.mutable_abandoned();
  for (int i = serials.size() - 1; i >= 0; --i) {
    if (FindListed(listing, {"", NameOf(serials[i])}) != nullptr) {
      JobRecord job;
      job.set_serial(serials[i]);
      job.set_submitted_at(now_);
      AddJob(job, kUnanswered);
      serials.erase(serials.begin() + i);
    }
  }
}

bool Pool::Reconcile(Job& job, const ListedJob* listed,
                     const Listing& listing) {
  if (listed == nullptr && job.state == kUnanswered) {
    if (record_.queried_at() < job.record.submitted_at() + kSubmitLimit) {
      return true;
    }
    Log("an unanswered submission is not in the queue");
    Abandon(job);
    return false;
  }
  if (listed == nullptr) {
    if (!job.IsMember()) {
      OnOver(job, {.phase = ListedJob::Phase::kExited}, listing);
    }
    return job.IsMember();
  }
  if (job.state == kUnanswered) {
    job.record.set_id(listed->id);
    Log(fmt::format("an unanswered submission became job {}", listed->id));
  }
  job.confirmed_at = now_;
  job.record.set_cpu_seconds(
      std::max(job.record.cpu_seconds(), listed->cpu_seconds));
  if (listed->IsOver()) {
    OnOver(job, *listed, listing);
  } else {
    OnAlive(job, *listed);
  }
  return !listed->IsOver();
}

void Pool::OnAlive(Job& job, const ListedJob& listed) {
  using Phase = ListedJob::Phase;
  const bool has_joined = !job.record.node().empty();
  if (listed.phase != Phase::kQueued && listed.time_left > 0) {
    job.ends_at = now_ + listed.time_left;
  }
  if (job.IsMember()) {
    return;  // the membership is more recent
  }
  if (listed.phase == Phase::kQueued) {
    if (job.reason != listed.reason && !listed.reason.empty()) {
      Log(fmt::format("job {} is queued: {}", listed.id, listed.reason));
    }
    Enter(job, kQueued, listed.reason);
  } else if (listed.phase == Phase::kSuspended) {
    Enter(job, kSuspended, "");
  } else if (job.IsAboutToEnd()) {
    if (listed.phase == Phase::kEnding && job.state == kDeparted) {
      epilog_seconds_ = std::min(2 * epilog_seconds_, kLongestEpilog);
    }
  } else if (listed.phase == Phase::kEnding) {
    Enter(job, kDeparted, listed.reason);
  } else {
    Enter(job, has_joined ? kRejoining : kStarting,
          "it runs, but its ssid has not joined");
    job.started_at = job.since;
  }
}

void Pool::OnOver(const Job& job, const ListedJob& listed,
                  const Listing& listing) {
  const std::string& id = job.record.id();
  Log(fmt::format("job {} is over{}{}", id, listed.reason.empty() ? "" : ": ",
                  listed.reason));
  record_.set_cpu_seconds(record_.cpu_seconds() + job.record.cpu_seconds());
  if (!job.record.node().empty()) {
    record_.add_ended(job.record.node());
    KeepNewest(record_.mutable_ended(), kRemembered);
  }
  if (listed.is_out_of_memory && !job.record.node().empty()) {
    Log(fmt::format("job {} has run out of memory", id));
    record_.add_out_of_memory(job.record.node());
    KeepNewest(record_.mutable_out_of_memory(), kRemembered);
  }
  if (job.worked_at > 0) {
    ResetBackoff();  // a limit on the number of jobs now has room
    return;
  }
  const bool never_answered =
      job.started_at > 0 && job.cancelled_at - job.started_at >= kJoinLimit;
  if (listed.phase == ListedJob::Phase::kPreempted ||
      job.record.serial() <= inherited_serial_ || job.state == kUnanswered ||
      (job.cancelled_at > 0 && !never_answered)) {
    return;  // its end tells nothing about the next worker
  }
  if (listed.phase == ListedJob::Phase::kCancelled && !never_answered) {
    BackOff(fmt::format("job {} was cancelled outside ssi", id));
  } else if (job.record.node().empty()) {
    const auto log = listing.logs.find(id);
    const std::string quote = log == listing.logs.end() ? "" : log->second;
    BackOff(fmt::format("job {} never joined: {}", id, quote));
    record_.set_failed_starts(record_.failed_starts() + 1);
    if (record_.failed_starts() >= kMaxFailedStarts &&
        record_.state() == PoolRecord::ACTIVE) {
      SetState(PoolRecord::PAUSED,
               fmt::format("paused because {} workers in a row never joined; "
                           "job {}: {}",
                           kMaxFailedStarts, id, quote));
    }
  } else if (plan_.has_demand) {
    BackOff(fmt::format("job {} got no work", id));
  }
}

}  // namespace ssi::workers
