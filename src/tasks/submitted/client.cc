#include "tasks/submitted/client.h"

#include <algorithm>
#include <mutex>
#include <thread>

#include "base/files.h"
#include "base/paths.h"
#include "fs/shared/file_stat.h"
#include "tasks/named_paths.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_control.h"
#include "tasks/submitted/old_queue.h"

namespace ssi::queue {

namespace {

accounting::PackedBatch Describe(const FoundJob& found, JobSurvey& survey,
                                 bool with_tasks) {
  accounting::PackedBatch job;
  const auto add = with_tasks
                       ? std::bind_front(&accounting::PackedBatch::Add, &job)
                       : JobSurvey::Visitor();
  auto view = survey.Look(found.record, found.name.index, add);
  if (TendJob(found.record, view)) {
    job = {};
    survey = {};
    view = survey.Look(found.record, found.name.index, add);
  }
  if (!found.name.index) {
    ForgetIfOld(found.record, view);
  }
  job.summary() = std::move(view.summary);
  if (GetState(job.summary()) == accounting::BatchState::kBlocked) {
    job.KeepIf([&job](accounting::Task& task) {
      task.set_cause(HasEnded(task) ? task.cause() : job.summary().waits_for());
      return true;
    });
  }
  return job;
}

}  // namespace

void CatchUp() {
  static std::once_flag once;
  std::call_once(once, [] {
    ConvertOldQueues();
    FeedUnlessFed();
  });
}

Result<FoundJob> FindJob(const std::string& text) {
  CatchUp();
  const auto name = JobName::Parse(
      text.substr(text.starts_with(kJobPrefix) ? kJobPrefix.size() : 0));
  return name ? FindJob(*name)
              : Fail(ErrorCode::kInvalid,
                     "there is no job {} (see ssictl tasks)", text);
}

accounting::PackedBatch DescribeJob(const FoundJob& found, JobSurvey& survey) {
  return Describe(found, survey, true);
}

std::vector<accounting::PackedBatch> DescribeAllJobs(bool with_tasks) {
  CatchUp();
  JobSurvey survey;
  std::vector<accounting::PackedBatch> jobs;
  for (JobRecord& record : JobRecord::All()) {
    const JobName name{record.job().id()};
    jobs.push_back(Describe({std::move(record), name}, survey, with_tasks));
  }
  JobRecord::RemoveLeftovers();
  return jobs;
}

void TendJobsIfDue() {
  const std::string stamp = StateDir().value_or("") + "/submitted/tended";
  const auto last = StatFile(stamp);
  const bool is_due = !last || SystemClock().Real() - Nanos(last->modified_at) >
                                   std::chrono::days(1);
  if (is_due && WriteFileAtomically(stamp, "", 0600) && last) {
    (void)DescribeAllJobs(false);
  }
}

bool IsSettled(const accounting::PackedBatch& job) {
  bool is_over = true;
  job.ForEach([&is_over](const accounting::Task& task) {
    is_over = is_over && HasEnded(task);
  });
  return is_over || GetState(job.summary()) == accounting::BatchState::kBlocked;
}

int ExitStatusOf(const accounting::PackedBatch& job) {
  int highest = job.size() == 0 ? 1 : 0;
  job.ForEach([&highest](const accounting::Task& task) {
    if (GetState(task) != accounting::TaskState::kDone) {
      // In the records of release 0.8, only the cause tells.
      const bool exited =
          task.has_exited() ? task.exited() : task.cause().starts_with("exit ");
      highest = std::max({highest, 1, exited ? task.exit_status() : 0});
    }
  });
  return highest;
}

accounting::PackedBatch AwaitJob(
    const FoundJob& found,
    const std::function<void(const accounting::Batch&)>& on_look) {
  using namespace std::chrono_literals;
  const SystemClock clock;
  const Nanos began = clock.Monotonic();
  for (Nanos fed_at = began;;) {
    const Nanos now = clock.Monotonic();
    JobSurvey survey;
    accounting::PackedBatch job = DescribeJob(found, survey);
    if (IsSettled(job)) {
      tasks::RefreshPath(found.record.job().directory());
      return job;
    }
    if (on_look) {
      on_look(job.summary());
    }
    // A large array takes a while to read.
    const Nanos rest = 10 * (clock.Monotonic() - now);
    std::this_thread::sleep_for(
        std::max<Nanos>(std::min<Nanos>(rest, 1min),
                        std::clamp<Nanos>((now - began) / 20, 100ms, 10s)));
    if (now - fed_at > 30s) {
      fed_at = now;
      EnsureFeeder();
    }
  }
}

}  // namespace ssi::queue
