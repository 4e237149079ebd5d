#include "tasks/queue/job_run.h"

#include <csignal>
#include <filesystem>

#include "slurm/workers/command.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/outcome.h"
#include "tasks/home/direct_executor.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

JobRun::JobRun(Loop& loop, const Store& store, std::shared_ptr<QueuedJob> job,
               tasks::Options options, std::function<void()> on_change)
    : job_(std::move(job)),
      script_(store.Script(job_->job().id())),
      cpus_(options.request.cpus()),
      retry_mode_(job_->retry_mode()),
      on_change_(std::move(on_change)),
      later_(loop) {
  options.checkpoints.directory = store.Directory(job_->job().id());
  options.from_checkpoint = retry_mode_ == "from-checkpoint";
  options.start_over |= retry_mode_ == "start-over";
  options.as_is = retry_mode_ == "as-is";
  options.submission->pool = [this] {
    return pool_;
  };
  options.submission->identify = [this](tasks::StartTask& start) {
    const Element element = job_->At(start.id().task() - 1);
    const Words variables = element.Variables();
    start.set_job_id(element.job_id());
    const Words logs = element.Logs("");
    start.mutable_logs()->Add(logs.begin(), logs.end());
    start.mutable_variables()->Add(variables.begin(), variables.end());
  };
  executor_ = tasks::DirectExecutorFor(std::move(options))(loop, *this);
}

void JobRun::Close() {
  offered_ = 0;
  executor_->Close();
}

void JobRun::Offer(std::size_t count, const std::string& pool) {
  pool_ = pool;
  if (std::exchange(offered_, count) != count) {
    executor_->StartMore();
  }
}

// An executor keeps its options, so another kind of retry waits for the next
// one.
std::size_t JobRun::Startable() const {
  return failure_.empty() && retry_mode_ == job_->retry_mode()
             ? std::min(offered_, job_->ready())
             : 0;
}

bool JobRun::IsSpent() {
  return taken_.empty() && obsolete_.empty() && Startable() == 0 &&
         executor_->Idle();
}

batch::Task JobRun::TakeAt(std::size_t position) {
  job_->Take(position);
  taken_[position];
  on_change_();
  return {position + 1, job_->elements().AttemptOf(position), position + 1,
          job_->At(position).Line(script_),
          "job " + job_->At(position).name().Text()};
}

std::optional<batch::Task> JobRun::Take() {
  if (Startable() == 0) {
    return std::nullopt;
  }
  --offered_;
  return TakeAt(job_->FirstReady());
}

std::optional<batch::Task> JobRun::Reclaim(std::uint64_t id,
                                           std::uint32_t attempt) {
  const Elements& elements = job_->elements();
  if (id - 1 >= elements.size() ||
      elements.StateOf(id - 1) != Elements::State::kWaiting ||
      elements.AttemptOf(id - 1) != attempt) {
    return std::nullopt;
  }
  offered_ = 0;  // the offer did not count this one
  return TakeAt(id - 1);
}

void JobRun::PutBack(std::uint64_t id) {
  taken_.erase(id - 1);
  job_->PutBack(id - 1);
}

void JobRun::OnEnded(std::uint64_t id, batch::TaskResult result) {
  accounting::Task record = job_->RecordOf(id - 1);
  executor_->DescribeTask(record);
  DescribeResult(result, record);
  if (taken_[id - 1]) {
    PutState(record, accounting::TaskState::kCancelled);
    record.clear_cause();
    record.set_exited(false);
    const tasks::RunDirectory run(run_directory());
    obsolete_.insert(obsolete_.end(), {run.Checkpoints(id), run.Failed(id)});
  } else if (!Succeeded(result)) {
    // Only the shell writes there, if it cannot open a log.
    const std::string said = workers::QuoteOutput(result.output[1].tail);
    PutState(record, accounting::TaskState::kFailed);
    record.set_cause(failure_.empty()
                         ? fmt::format("{}{}{}", record.cause(),
                                       said.empty() ? "" : ": ", said)
                         : failure_);
  }
  taken_.erase(id - 1);
  job_->End(record);
  progress_at_ = InSeconds(SystemClock().Real());
  on_change_();
}

void JobRun::Say(const std::string& text) {
  job_->AddMessage(text);
}

void JobRun::Conclude(int /*status*/, const std::string& text) {
  if (std::exchange(failure_, ValidUtf8(text)).empty()) {
    job_->EndWaiting(job_->PositionsOf({}), accounting::TaskState::kFailed,
                     text);
    later_.Call([this] { executor_->Cancel(SIGTERM); });
    on_change_();
  }
}

Status JobRun::SetRunDirectory(const std::string& path) {
  job_->SetRunDirectory(path);
  return job_->Sync();
}

void JobRun::Cancel(std::size_t position) {
  if (auto& kill_at = taken_[position]; !kill_at) {
    kill_at = SystemClock().Monotonic() + std::chrono::seconds(30);
    job_->NoteCancellation(position);
    executor_->SignalTask(position + 1, SIGTERM);
  }
}

accounting::Batch JobRun::Tick() {
  for (const std::string& path : std::exchange(obsolete_, {})) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  accounting::Batch live;
  for (const auto& [position, kill_at] : taken_) {
    executor_->DescribeTask(*live.add_tasks() = job_->RecordOf(position));
    progress_at_ =
        std::max(progress_at_, live.tasks().rbegin()->checkpointed_at());
    if (kill_at && SystemClock().Monotonic() > *kill_at) {
      later_.Call(
          [this, id = position + 1] { executor_->SignalTask(id, SIGKILL); });
    }
  }
  return live;
}

}  // namespace ssi::queue
