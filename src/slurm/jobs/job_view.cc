#include "slurm/jobs/job_view.h"

#include <algorithm>
#include <array>

#include "base/files.h"
#include "slurm/fields.h"

namespace ssi::slurm {

namespace {

JobView::State JobStateNamed(const std::string& name) {
  using enum JobView::State;
  constexpr std::array kWhileRunning = {"RUNNING",  "SUSPENDED",
                                        "STOPPED",  "SIGNALING",
                                        "RESIZING", "CONFIGURING"};
  constexpr std::array kWhileWaiting = {"PENDING",      "REQUEUED",
                                        "REQUEUE_HOLD", "REQUEUE_FED",
                                        "SPECIAL_EXIT", "RESV_DEL_HOLD"};
  constexpr std::array kAfterItsEnd = {"COMPLETED", "FAILED",       "TIMEOUT",
                                       "NODE_FAIL", "PREEMPTED",    "BOOT_FAIL",
                                       "DEADLINE",  "OUT_OF_MEMORY"};
  return std::ranges::contains(kWhileRunning, name)   ? kRunning
         : std::ranges::contains(kWhileWaiting, name) ? kWaiting
         : std::ranges::contains(kAfterItsEnd, name)  ? kEnded
         : name == "COMPLETING"                       ? kEnding
         : name == "CANCELLED"                        ? kCancelled
                                                      : kUnknown;
}

// The name may look like fields, as in "K=8 Restarts=10".
std::string WithoutJobName(std::string line) {
  const auto name = line.find(" JobName=");
  const auto next = line.rfind(" UserId=", line.find(") GroupId="));
  return name < next && next != std::string::npos
             ? line.erase(name, next - name)
             : line;
}

}  // namespace

JobView JobView::FromVariables(const Environment& job) {
  const auto start =
      ParseNumber<unsigned>(ValueIn(job, "SLURM_JOB_START_TIME"));
  const auto end = ParseNumber<unsigned>(ValueIn(job, "SLURM_JOB_END_TIME"));
  JobView view;
  if (start && end && *end > *start) {
    view.end = std::chrono::seconds(*end);
    view.time_limit = *end - *start;
  }
  return view;
}

std::optional<JobView> JobView::Parse(const std::string& line) {
  const Fields fields(WithoutJobName(line));
  const auto restarts = ParseNumber<unsigned>(fields.Text("Restarts"));
  const std::string state = fields.Text("JobState");
  if (!restarts || state.empty()) {
    return std::nullopt;
  }
  const auto time = [&fields](const char* name) {
    return ParseNumber<std::int64_t>(fields.Text(name))
        .transform([](std::int64_t seconds) {
          return Nanos(std::chrono::seconds(seconds));
        });
  };
  JobView view;
  view.state = JobStateNamed(state);
  view.reason = fields.Text("Reason") == "None" ? "" : fields.Text("Reason");
  view.time_limit = fields.Seconds("TimeLimit");
  // Without a limit, Slurm shows an end in a year.
  view.end = view.time_limit == 0 ? std::nullopt : time("EndTime");
  if (time("PreemptTime")) {
    view.preemption = view.IsEnding() && time("PreemptTime") == time("EndTime")
                          ? Preemption::kCarriedOut
                          : Preemption::kAnnounced;
  }
  view.may_requeue = fields.Text("Requeue") != "0";
  view.restarts = *restarts;
  view.time_min = fields.Seconds("TimeMin");
  view.has_start_time = time("StartTime").has_value();
  view.array_throttle =
      ParseNumber<unsigned>(fields.Text("ArrayTaskThrottle")).value_or(0);
  view.partition = fields.Text("Partition");
  view.qos = fields.Text("QOS");
  view.account = fields.Text("Account");
  view.excluded_nodes = fields.Text("ExcNodeList");
  view.required_nodes = fields.Text("ReqNodeList");
  view.comment = fields.Text("Comment");
  return view;
}

}  // namespace ssi::slurm
