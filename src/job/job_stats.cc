#include <spdlog/fmt/fmt.h>

#include "job/explain_report.h"
#include "job/job.h"
#include "job/processes.h"
#include "job/stats.h"
#include "process/cpu_time.h"

// What a job tells for --stats.

namespace ssi {

CpuTime Job::UsedAtHome(pid_t pid) {
  auto found = home_usage_.find(pid);
  return found != home_usage_.end()
             ? found->second->Used()
             : CpuTimeOf(HostPid{pid}).value_or(CpuTime{});
}

void Job::DescribeMember(const Deputy& deputy, wire::ProcessStats& stats) {
  DescribeMoved(deputy, places_->node, UsedAtHome(Raw(deputy.pid())), stats);
  stats.set_pid(pids_.ToNode(Raw(deputy.pid())));
}

// It never moved.
void Job::DescribeMain() {
  if (!WantsStats()) {
    return;
  }
  auto& stats = ended_.emplace_back();
  DescribeAtHome(main_, Joined(options_.command), places_->node, stats);
  stats.set_pid(pids_.ToNode(main_));
}

void Job::TellStats() {
  wire::JobStats stats;
  if (explainer_) {
    explainer_->Describe(*stats.mutable_explanation());
  }
  if (!WantsStats()) {
    if (explainer_) {
      SendLog(ExplanationText(stats.explanation()));
    }
    return;
  }
  stats.set_command(Joined(options_.command));
  stats.set_home(options_.away_from.empty() ? places_->node
                                            : options_.away_from);
  stats.set_exit_status(ExitStatus());
  stats.set_seconds(InSeconds(clock_.Monotonic() - started_));
  if (options_.moves_whole) {
    *stats.add_processes() = StatsOfWhole();
  }
  for (const auto& process : ended_) {
    *stats.add_processes() = process;
  }
  for (const auto& [pid, deputy] : deputies_) {
    DescribeMember(*deputy, *stats.add_processes());
  }
  if (!options_.away_from.empty()) {
    SendText(FrontMessage::Kind::kStats, stats.SerializeAsString());
    return;
  }
  if (auto written = WriteStats(stats, options_.stats_fd); !written) {
    SendLog(fmt::format("ssirun: --stats: {}\n", written.error().message));
  }
}

}  // namespace ssi
