#include "tasks/site/check_job.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <csignal>
#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/strings.h"
#include "node/pools/home_addresses.h"
#include "node/up/saved_cluster.h"
#include "node/up/start_ssid.h"
#include "proto/listen.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/job_script.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/named_paths.h"
#include "tasks/site/findings.h"
#include "tasks/site/scratch_advice.h"

namespace ssi::site {

namespace {

constexpr unsigned kCheckMinutes = 5;

// A short job starts sooner. The last option counts.
workers::Settings Shortened(workers::Settings settings) {
  if (settings.time_limit() > 0 &&
      settings.time_limit() <= 60 * kCheckMinutes) {
    return settings;
  }
  if (settings.system() == "pbs") {
    settings.add_options("-l");
    settings.add_options(fmt::format("walltime=0:{:02}:00", kCheckMinutes));
  } else {
    settings.add_options(fmt::format("--time={}", kCheckMinutes));
    settings.add_options(fmt::format("--time-min={}", kCheckMinutes));
  }
  return settings;
}

// Owner: RunCheckJob().
class CheckJob {
 public:
  CheckJob(const workers::Settings& settings, up::Report& report)
      : settings_(settings),
        report_(report),
        job_{.id = "",
             .name = fmt::format("ssi-check-{:08x}", RandomId() >> 32),
             .is_confirmed = true},
        directory_(settings.directory() + "/" + job_.name),
        system_(MakeBatchSystem(Shortened(settings), directory_)) {}

  ~CheckJob() {
    locks_.clear();
    for (const std::string& path :
         {directory_, question_.checkpoint_marker(), question_.work_marker()}) {
      std::error_code ignored;
      std::filesystem::remove_all(path, ignored);
    }
  }
  CheckJob(const CheckJob&) = delete;
  CheckJob& operator=(const CheckJob&) = delete;

  Status Submit(const std::string& checkpoints) {
    SSI_TRY(MakeMissingDirectories(checkpoints));
    SSI_ASSIGN(*question_.mutable_checkpoint_marker(), MakeMarker(checkpoints));
    question_.set_work_marker(MakeMarker(".").value_or(""));
    question_.set_settings(settings_.SerializeAsString());
    SSI_TRY(AddHomeAddresses());
    SSI_TRY(MakePrivateDir(directory_));
    SSI_TRY(MakeMissingDirectories(directory_ + "/logs"));
    const std::string path = directory_ + "/question";
    SSI_TRY(WriteFileAtomically(path, question_.SerializeAsString(), 0600));
    SSI_TRY(WriteFileAtomically(
        workers::ScriptPath(directory_),
        SsictlScript(settings_, directory_, {"workers", "probe", path}), 0600));
    SSI_ASSIGN(job_.id, system_->Submit(job_.name));
    report_.Line(fmt::format("submitted job {}; Ctrl-C cancels it", job_.id));
    return {};
  }

  // Reads the queue ever less often, down to once a minute.
  Result<Findings> Await(const sigset_t& signals) {
    for (int seconds = 0, query_at = 3; !IsComplete(ReadLog()); ++seconds) {
      if (const timespec pause{1, 0};
          ::sigtimedwait(&signals, nullptr, &pause) > 0) {
        SSI_TRY(system_->Cancel(job_));
        return Fail(ErrorCode::kGone, "cancelled job {}", job_.id);
      }
      if (seconds == query_at) {
        query_at += std::min(query_at, 60);
        if (IsOver()) {
          break;
        }
      }
    }
    Findings findings = ReadLog();
    findings.set_job(job_.id);
    if (!IsComplete(findings)) {
      *findings.add_checks() = ExplainEarlyEnd();
    }
    return findings;
  }

 private:
  static bool IsComplete(const Findings& findings) {
    return std::ranges::contains(findings.checks(), kLastFinding, &Finding::id);
  }

  Result<std::string> MakeMarker(const std::string& directory) {
    std::error_code error;
    std::string path = std::filesystem::canonical(directory, error) /
                       fmt::format(".{}-{}", job_.name, locks_.size());
    SSI_ASSIGN(UniqueFd file, Open(path, O_RDWR | O_CREAT | O_EXCL, 0600));
    ::flock(file.get(), LOCK_EX | LOCK_NB);
    locks_.push_back(std::move(file));
    return path;
  }

  // Without an ssid, listens where one would. The kernel completes connections
  // by itself.
  Status AddHomeAddresses() {
    wire::NodeInfo home;
    SSI_ASSIGN(const auto ssid, up::FindSsid());
    if (ssid) {
      SSI_ASSIGN(home, up::QueryNodeInfo(*ssid));
    } else {
      SSI_ASSIGN(const auto cluster, up::LoadCluster());
      SSI_ASSIGN(listener_,
                 proto::Listener::Make(
                     loop_, fmt::format("0.0.0.0:{}", cluster.home.port),
                     [](UniqueFd) {}));
      home.set_address(listener_->address());
    }
    const auto lines = SplitAt(HomeFile(home), '\n');
    question_.mutable_addresses()->Add(lines.begin() + 1, lines.end());
    return {};
  }

  [[nodiscard]] Findings ReadLog() const {
    tasks::RefreshPath(directory_ + "/logs");
    return FindingsInLog(
        ReadFile(workers::LogPath(directory_, job_.id)).value_or(""));
  }

  bool IsOver() {
    const auto jobs = system_->Query({job_});
    if (!jobs) {
      report_.Line("cannot read the queue: " + jobs.error().message);
      return false;
    }
    const auto listed =
        std::ranges::find(*jobs, job_.id, &workers::ListedJob::id);
    if (listed == jobs->end()) {
      return true;
    }
    if (listed->phase == workers::ListedJob::Phase::kQueued &&
        listed->reason != listed_.reason) {
      report_.Line(
          fmt::format("job {} is queued ({})", job_.id, listed->reason));
    }
    listed_ = *listed;
    return listed_.IsOver();
  }

  [[nodiscard]] Finding ExplainEarlyEnd() const {
    const auto log = ReadFile(workers::LogPath(directory_, job_.id));
    if (listed_.phase > workers::ListedJob::Phase::kExited) {
      return Failed(
          "job", fmt::format("job {} has ended as {}", job_.id, listed_.reason),
          "Repeat the check.");
    }
    if (log) {
      return Failed("job",
                    fmt::format("job {} has ended early: {}", job_.id,
                                workers::QuoteOutput(*log)),
                    "A worker would fail in the same way. Try other job "
                    "options, or show this to your administrator.");
    }
    return Failed(
        "directory",
        fmt::format(
            "job {} has left no log, so the compute node cannot write to {}",
            job_.id, settings_.directory()),
        fmt::format("Keep ssi's state on a file system for jobs, and repeat "
                    "the check: {}",
                    StateDirCommand()));
  }

  const workers::Settings& settings_;
  up::Report& report_;
  workers::JobHandle job_;
  workers::ListedJob listed_;
  std::string directory_;
  std::shared_ptr<const workers::BatchSystem> system_;
  Question question_;
  std::vector<UniqueFd> locks_;
  Loop loop_;
  std::unique_ptr<proto::Listener> listener_;
};

}  // namespace

Result<Findings> RunCheckJob(const workers::Settings& settings,
                             const std::string& checkpoints,
                             up::Report& report) {
  BlockSignals({SIGINT, SIGTERM});
  CheckJob job(settings, report);
  SSI_TRY(job.Submit(checkpoints));
  return job.Await(BlockSignals({}));
}

}  // namespace ssi::site
