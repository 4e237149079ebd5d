#include "tasks/submitted/runner/own_job.h"

#include "base/strings.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_changes.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

std::string ExcludedWithThisNode(const slurm::JobView& job) {
  return fmt::format("{}{}{}", job.excluded_nodes,
                     job.excluded_nodes.empty() ? "" : ",",
                     ValueIn(OwnEnvironment(), "SLURMD_NODENAME"));
}

}  // namespace

// MessageTimeout is at most 100 s.
slurm::SlurmClient OwnSlurmJob::Client() const {
  return {own_.job().slurm().path(), "",
          script_runs_ ? brief_wait_ : Nanos(std::chrono::minutes(2))};
}

// The controller answers a name such as 12_3 with all elements of the array.
std::optional<slurm::JobView> OwnSlurmJob::Show() {
  // A save must still fit into Slurm's 30 s.
  constexpr Nanos kLongestBriefWait = std::chrono::seconds(15);
  const std::string id = std::to_string(own_.state().slurm_id());
  const Nanos began = SystemClock().Monotonic();
  auto job = Client().ShowJob(
      own_.slurm_job().starts_with(id + "_") ? own_.slurm_job() : id);
  const Nanos waited = SystemClock().Monotonic() - began;
  if (job) {
    latency_ = waited;
  }
  // A controller that has answered in time, and now does not, is rather down.
  if (job || latency_ == Nanos(0)) {
    brief_wait_ = std::clamp(2 * waited, kBriefWait, kLongestBriefWait);
  }
  return job;
}

bool OwnSlurmJob::IsGraceFinal(const slurm::JobView& job) const {
  constexpr unsigned kFirstRelease = 2405;
  return job.preemption == slurm::JobView::Preemption::kAnnounced &&
         Client().Release() >= kFirstRelease &&
         Rules().PreemptsByCancelling({job.partition, job.qos, job.account});
}

Status OwnSlurmJob::Requeue() const {
  return Client().Order(
      {"scontrol", "requeue", "Incomplete", own_.slurm_job()});
}

Status OwnSlurmJob::Revive() const {
  return Client().Order({"scontrol", "requeue", own_.slurm_job()});
}

Status OwnSlurmJob::Update(const std::string& job, slurm::Words changes) const {
  changes.insert(changes.begin(), {"scontrol", "update", "JobId=" + job});
  return Client().Order(std::move(changes));
}

// If Slurm refuses, a later command submits it.
Result<std::string> OwnSlurmJob::Resubmit() {
  own_.state().set_predecessor(own_.slurm_job());
  SSI_TRY(own_.Commit());
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(own_.record()));
  if (own_.IsCancelled()) {
    return Fail(ErrorCode::kGone, "it was cancelled");
  }
  SSI_TRY(queue::Resubmit(lock, own_.position(), own_.slurm_job()));
  return std::to_string(lock.ledger().spans().rbegin()->slurm_id());
}

// That job's runner could not know: until it had exited, Slurm showed only that
// the job was completing.
Status OwnSlurmJob::InheritCancellation() {
  const std::string predecessor =
      std::exchange(*own_.state().mutable_predecessor(), "");
  if (predecessor.empty()) {
    return {};
  }
  const auto job = Client().ShowJob(predecessor);
  if (job ? job->state != slurm::JobView::State::kCancelled
          : !IsCancelledInAccounting(own_.job(), predecessor)) {
    return {};
  }
  TellInLog(
      fmt::format("job {} was cancelled, so it does not go on", predecessor));
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(own_.record()));
  SSI_TRY(lock.Set({own_.position()}, Span::CANCELLED));
  (void)Client().Order({"scancel", own_.slurm_job()});
  return {};
}

bool OwnSlurmJob::HasOtherNode(const slurm::JobView& job) const {
  return job.required_nodes.empty() &&
         !TestSubmission(Client(), own_.job().slurm(),
                         {"--partition=" + job.partition,
                          "--exclude=" + ExcludedWithThisNode(job)})
              .err.contains("node configuration is not available");
}

Status OwnSlurmJob::ExcludeThisNode(const slurm::JobView& job) const {
  return Update(own_.slurm_job(), {"ExcNodeList=" + ExcludedWithThisNode(job)});
}

// Slurm refuses a limit below the user's minimum.
Status OwnSlurmJob::SetTimeLimit(const slurm::JobView& job,
                                 unsigned minutes) const {
  slurm::Words changes = {fmt::format("TimeLimit={}", minutes)};
  if (60 * minutes < job.time_min) {
    changes.push_back(fmt::format("TimeMin={}", minutes));
  }
  SSI_TRY(Update(own_.slurm_job(), std::move(changes)));
  own_.state().mutable_limits()->set_allocation(60 * minutes);
  (void)own_.Commit();
  return {};
}

// Slurm copies the change into this run's accounting record. If backfill has
// cleared the start time since the requeue, that erases the run.
void OwnSlurmJob::SetNextTimeLimit(unsigned minutes) {
  if (const auto job = Show();
      job && job->has_start_time &&
      job->time_limit == own_.state().limits().allocation()) {
    (void)SetTimeLimit(*job, minutes);
  }
}

void OwnSlurmJob::ApplyUpdates() {
  const Job& job = own_.job();
  if (own_.state().revision() == job.revision()) {
    return;
  }
  slurm::Words fields = UpdatesOf(job);
  // Slurm would refuse a partition whose limit is shorter.
  if (HasUpdatedTime(job) && job.slurm().allocation() != 0) {
    fields.push_back(
        fmt::format("TimeLimit={}", job.slurm().allocation() / 60));
  }
  if (const Status done =
          fields.empty() ? Status() : Update(own_.slurm_job(), fields);
      !done) {
    own_.AddMessage("Slurm refuses the new options: " + done.error().message);
  } else {
    own_.state().set_revision(job.revision());
    if (HasUpdatedTime(job) && job.slurm().allocation() != 0) {
      own_.state().mutable_limits()->set_allocation(job.slurm().allocation());
    }
  }
  (void)own_.Commit();
}

void OwnSlurmJob::Comment(const std::string& text) {
  constexpr const char* kMark = "ssi:";
  if (const auto job = Show();
      job &&
      (job->comment == kMark || (job->comment.empty() && !text.empty()))) {
    (void)Update(own_.slurm_job(),
                 {text.empty() ? "Comment="
                               : fmt::format("Comment={} {}", kMark, text)});
  }
}

bool OwnSlurmJob::CanSubmit() const {
  return TestSubmission(Client(), own_.job().slurm(), {}).status == 0;
}

void OwnSlurmJob::RequireOneNode() const {
  (void)Update(own_.slurm_job(), {"NumNodes=1-1"});
}

// Any other dependency of the array was met when this element began.
void OwnSlurmJob::ChainLaterElements() const {
  const Element element = own_.element();
  const std::string& given = own_.job().dependency();
  if (own_.generation() == 0 &&
      element.position + 1 < element.array.indexes.size()) {
    (void)Update(
        fmt::format("{}_[{}-{}]", own_.job().id(),
                    element.array.indexes[element.position + 1],
                    element.array.indexes.back()),
        {fmt::format("Dependency={}afterany:{}",
                     given.contains("aftercorr") && !given.contains('?')
                         ? given + ","
                         : "",
                     own_.slurm_job())});
  }
}

}  // namespace ssi::queue
