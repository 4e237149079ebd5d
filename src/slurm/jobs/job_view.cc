#include "slurm/jobs/job_view.h"

#include "base/files.h"
#include "slurm/fields.h"

namespace ssi::slurm {

std::optional<JobView> JobView::Parse(const std::string& line) {
  const Fields fields(line);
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
  const bool runs = state == "RUNNING" || state == "SUSPENDED" ||
                    state == "STOPPED" || state == "SIGNALING" ||
                    state == "RESIZING" || state == "CONFIGURING";
  view.state = runs ? State::kRunning : State::kEnding;
  view.time_limit = fields.Seconds("TimeLimit");
  // Without a limit, Slurm shows an end in a year.
  view.end = view.time_limit == 0 ? std::nullopt : time("EndTime");
  if (time("PreemptTime")) {
    view.preemption = !runs && time("PreemptTime") == time("EndTime")
                          ? Preemption::kCarriedOut
                          : Preemption::kAnnounced;
  }
  view.has_hit_limit = fields.Text("Reason") == "TimeLimit";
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
  return view;
}

}  // namespace ssi::slurm
