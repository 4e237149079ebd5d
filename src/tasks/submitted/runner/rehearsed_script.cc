// Runs a script as several allocations would, within one: saves, kills and
// resumes it early and again later, then undoes its changes and reports.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/files.h"
#include "base/strings.h"
#include "base/text_format.h"
#include "base/this_machine.h"
#include "checkpoint/restart/start_over.h"
#include "checkpoint/store/store.h"
#include "slurm/jobs/site_config.h"
#include "tasks/batch/outcome.h"
#include "tasks/submitted/runner/own_job.h"
#include "tasks/submitted/runner/saved_state.h"
#include "tasks/submitted/runner/script_run.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

using namespace std::chrono_literals;

Result<checkpoint::Manifest> NewestManifestIn(const std::string& directory) {
  SSI_ASSIGN(const auto store, checkpoint::Store::OpenToRead(directory));
  SSI_ASSIGN(const auto numbers, store.Numbers());
  return store.Read(numbers.back());
}

class RehearsedScript final : public ScriptRun {
 public:
  RehearsedScript(Loop& loop, OwnElement& own, Hooks hooks)
      : loop_(loop), own_(own), hooks_(std::move(hooks)) {}

  Status Start(unsigned time_limit, Nanos total) override {
    time_limit_ = time_limit;
    total_ = total;
    last_save_at_ =
        std::min<Nanos>(std::chrono::seconds(own_.job().rehearsal()),
                        total > 15min ? total - 10min : total / 3);
    began_at_ = SystemClock().Monotonic();
    return Launch();
  }

  void Tick() override {
    if (run_) {
      run_->Tick();
    }
    if (phase_ == Phase::kRunning && Age() >= next_save_at_) {
      // Only a further checkpoint tells whether a client has failed.
      if (AreSavesDone() && !has_connections_) {
        Conclude(Verdict::kPassed, "");
        return;
      }
      Enter(Phase::kSaving);
      run_->SaveAndStop(false);
    } else if (phase_ < Phase::kEnding && Age() > total_ - total_ / 6) {
      Conclude(obstacle_.empty() && phase_ != Phase::kStarting
                   ? Verdict::kIncomplete
                   : Verdict::kFailed,
               WhyOutOfTime());
    }
  }

  [[nodiscard]] bool IsTimeToSave(Nanos /*left*/,
                                  Nanos /*length*/) const override {
    return false;
  }
  [[nodiscard]] bool HasAdvanced() const override { return false; }
  [[nodiscard]] bool HasOwnSteps() const override { return false; }
  void Checkpoint() override {}
  void SaveAndStop(bool /*is_signalled*/) override { Kill(); }
  void Terminate(bool /*is_signalled*/) override { Kill(); }
  void Kill() override {
    Conclude(Verdict::kIncomplete, "Slurm has ended its allocation");
  }
  void PassOn(int /*signal*/) override {}
  void Warn(const tasks::RequeueOption& /*warning*/) override {}

  void Close() override {
    tasks::TaskEvent end;
    end.set_kind(tasks::TaskEvent::EXITED);
    run_.reset();
    SavedState(own_).OnEnded(end);
    (void)own_.Commit();
  }

 private:
  enum class Phase : std::uint8_t {
    kStarting,  // or being restored
    kRunning,
    kSaving,
    kEnding,  // with a verdict, but processes may remain
    kOver,
  };
  enum class Verdict : std::uint8_t { kPassed, kIncomplete, kFailed };

  // A short script is saved too.
  static constexpr Nanos kFirstSave = 3s;
  static constexpr Nanos kLastRun = 5s;
  // An obstacle may pass.
  static constexpr Nanos kRetryInterval = 2s;

  [[nodiscard]] Nanos Age() const {
    return SystemClock().Monotonic() - began_at_;
  }
  [[nodiscard]] Nanos InPhase() const { return Age() - entered_at_; }
  [[nodiscard]] bool AreSavesDone() const { return saved_at_ >= last_save_at_; }

  void Enter(Phase phase) {
    phase_ = phase;
    entered_at_ = Age();
  }

  Status Launch() {
    Enter(Phase::kStarting);
    run_.reset();
    run_ = MakeSavedScript(loop_, own_,
                           {std::bind_front(&RehearsedScript::OnRunning, this),
                            hooks_.on_checkpoint,
                            std::bind_front(&RehearsedScript::OnNotSaved, this),
                            [](const std::string& /*reason*/) {},
                            [this](const End& end) {
                              later_.Start(0s, [this, end] { OnEnded(end); });
                            },
                            hooks_.is_signalled});
    return run_->Start(time_limit_, total_);
  }

  void OnRunning(bool is_repeat) {
    hooks_.on_running(false);
    if (phase_ >= Phase::kEnding) {
      return;
    }
    if (saves_ > 0 && is_repeat) {
      Conclude(Verdict::kFailed, "the job cannot resume: " + LastMessage());
      return;
    }
    resumes_ = saves_;
    resume_time_ = InPhase();
    next_save_at_ = saves_ == 0 ? Age() + std::min(kFirstSave, last_save_at_)
                    : AreSavesDone() ? Age() + kLastRun
                                     : std::max(Age() + 1s, last_save_at_);
    Enter(Phase::kRunning);
  }

  void OnNotSaved(const std::string& reason) {
    if (phase_ != Phase::kSaving) {
      return;
    }
    if (AreSavesDone()) {
      Conclude(Verdict::kPassed, "");
      return;
    }
    obstacle_ = reason;
    if (Age() > last_save_at_ + std::min<Nanos>(last_save_at_ / 2, 1min)) {
      Conclude(Verdict::kFailed, "the job cannot be saved: " + obstacle_);
    } else {
      next_save_at_ = Age() + kRetryInterval;
      Enter(Phase::kRunning);
    }
  }

  void OnEnded(const End& end) {
    if (phase_ == Phase::kEnding) {
      Report();
      return;
    }
    if (end.kind == End::Kind::kSaved) {
      OnSaved();
    } else if (end.kind == End::Kind::kExited) {
      JudgeExit(end);
    } else {
      Decide(Verdict::kFailed,
             fmt::format("the job cannot {}: {}", saves_ > 0 ? "resume" : "run",
                         end.reason));
    }
    if (phase_ == Phase::kEnding) {
      Report();
    }
  }

  void OnSaved() {
    const SavedState saved(own_);
    const checkpoint::Manifest manifest =
        NewestManifestIn(saved.run().Checkpoints(saved.id()))
            .value_or(checkpoint::Manifest());
    if (!manifest.failed_client().empty()) {
      Decide(Verdict::kFailed, "after a resume, " + manifest.failed_client());
      return;
    }
    if (AreSavesDone()) {
      Decide(Verdict::kPassed, "");
      return;
    }
    has_connections_ = std::ranges::any_of(
        manifest.connections(), [](const checkpoint::TcpConnection& one) {
          return !one.server().empty();
        });
    ++saves_;
    obstacle_.clear();
    saved_at_ = entered_at_;
    save_time_ = InPhase();
    image_size_ = saved.run().ImageSize(saved.id());
    disk_usage_ = tasks::DiskUsageOf(own_.record().Checkpoints());
    if (const Status launched = Launch(); !launched) {
      Decide(Verdict::kFailed, launched.error().message);
    }
  }

  void JudgeExit(const End& end) {
    batch::TaskResult result;
    result.wait_status = end.wait_status;
    if (end.wait_status != 0) {
      Decide(resumes_ > 0 ? Verdict::kFailed : Verdict::kIncomplete,
             fmt::format("the script has failed {} ({}{}{}); see its log",
                         resumes_ > 0 ? "after a resume" : "before any save",
                         batch::OutcomeText(result),
                         end.reason.empty() ? "" : ": ", end.reason));
    } else if (!obstacle_.empty()) {
      Decide(Verdict::kFailed, "the job cannot be saved: " + obstacle_);
    } else if (resumes_ == 0) {
      Decide(Verdict::kIncomplete, "the script has ended before any save");
    } else {
      Decide(Verdict::kPassed, "");
    }
  }

  [[nodiscard]] std::string LastMessage() const {
    const auto& messages = own_.state().messages();
    return messages.empty() ? "it takes too long" : *messages.rbegin();
  }

  [[nodiscard]] std::string WhyOutOfTime() const {
    return !obstacle_.empty() ? "the job cannot be saved: " + obstacle_
           : phase_ == Phase::kSaving
               ? "a save takes longer than its allocation"
               : "the job has not resumed: " + LastMessage();
  }

  void Decide(Verdict verdict, std::string reason) {
    Enter(Phase::kEnding);
    verdict_ = verdict;
    reason_ = std::move(reason);
  }

  // OnEnded() follows.
  void Conclude(Verdict verdict, std::string reason) {
    if (phase_ < Phase::kEnding) {
      Decide(verdict, std::move(reason));
      run_->Kill();
    }
  }

  // The rollback takes the script's output too, which its owner wants to see.
  [[nodiscard]] std::string UndoChanges() const {
    constexpr std::size_t kMaxKeptOutput = std::size_t{64} << 20;
    const SavedState saved(own_);
    const std::string log = own_.state().logs(0);
    const std::string output = ReadFile(log, kMaxKeptOutput).value_or("");
    checkpoint::OtherWriters others;
    others.Look(saved.run().path());
    const Status undone =
        UndoUnlessSeen(saved.run().Checkpoints(saved.id()), {log}, others,
                       [](const std::string& /*notice*/) {});
    const std::string lost = output.substr(
        std::min<std::size_t>(tasks::CurrentSizeOf(log), output.size()));
    (void)WriteAll(STDERR_FILENO, lost.data(), lost.size());
    return undone ? fmt::format(
                        "its changes are undone; `ssictl clean {}` deletes "
                        "what it had written",
                        own_.job().id())
                  : "its changes stay, since " + undone.error().message;
  }

  // May turn the verdict into a failure.
  std::string CheckSite() {
    OwnSlurmJob slurm(own_);
    const auto job = slurm.Show();
    std::error_code error;
    const std::uint64_t free_bytes =
        std::filesystem::space(own_.job().slurm().state_directory(), error)
            .available;
    if (verdict_ == Verdict::kPassed && !job) {
      Decide(Verdict::kFailed,
             fmt::format("scontrol gets no answer on {}, so the job could not "
                         "requeue itself",
                         HostName()));
    }
    const unsigned kill_wait =
        slurm::SiteConfig::Parse(
            ClientFor(own_.job()).Run({"scontrol", "show", "config"}).out)
            .value_or(slurm::SiteConfig())
            .kill_wait;
    std::string text = fmt::format(
        "  requeue:    {}\n  storage:    {} free in {}\n",
        !job               ? "Slurm does not answer the node"
        : job->may_requeue ? "allowed"
        : slurm.CanSubmit()
            ? "forbidden, so the job gets a new id for each allocation"
            : "forbidden, as are submissions from the node; run `ssictl "
              "status` after each allocation",
        FormatSize(error ? 0 : free_bytes),
        own_.job().slurm().state_directory());
    if (own_.job().slurm().may_be_preempted() && saves_ > 0) {
      text += fmt::format(
          "  preemption: possible; Slurm's {} s before SIGKILL {}\n", kill_wait,
          save_time_ < std::chrono::seconds(kill_wait)
              ? "suffice for a save"
              : "do not suffice for a save, so it costs the work since the "
                "last one (--ssi-every)");
    }
    return text;
  }

  [[nodiscard]] std::string Headline() const {
    return verdict_ == Verdict::kPassed
               ? fmt::format(
                     "passed: the job was saved, killed and resumed {} on {}",
                     resumes_ == 1 ? "once" : "twice", HostName())
               : fmt::format(
                     "{}: {}",
                     verdict_ == Verdict::kFailed ? "failed" : "incomplete",
                     reason_);
  }

  void Report() {
    run_.reset();
    const std::string files = UndoChanges();
    const std::string site = CheckSite();
    Enter(Phase::kOver);
    std::string report = fmt::format("rehearsal {}\n", Headline());
    if (saves_ > 0) {
      report += fmt::format(
          "  save:       {:.1f} s and {}, at {} into the run; {} with its "
          "programs and earlier checkpoints\n",
          InSeconds(save_time_), FormatSize(image_size_),
          FormatDuration(saved_at_), FormatSize(disk_usage_));
    }
    if (resumes_ > 0) {
      report +=
          fmt::format("  resume:     {:.1f} s\n", InSeconds(resume_time_));
    }
    report += fmt::format("  files:      {}\n{}", files, site);
    own_.state().set_rehearsal_report(ValidUtf8(report));
    report.insert(0, "\nssibatch: ");
    (void)WriteAll(STDERR_FILENO, report.data(), report.size());
    hooks_.on_end({End::Kind::kExited,
                   W_EXITCODE(verdict_ == Verdict::kPassed ? 0 : 1, 0),
                   "rehearsal " + Headline()});
  }

  Loop& loop_;
  OwnElement& own_;
  Hooks hooks_;
  unsigned time_limit_ = 0;
  Nanos total_{};
  Nanos began_at_{};
  std::unique_ptr<ScriptRun> run_;

  Phase phase_ = Phase::kStarting;
  // These are ages.
  Nanos entered_at_{};
  Nanos next_save_at_{};
  Nanos last_save_at_{};  // at the earliest
  Nanos saved_at_{};

  unsigned saves_ = 0;
  unsigned resumes_ = 0;
  std::string obstacle_;  // since the last save
  // Of the last save and resume.
  bool has_connections_ = false;
  Nanos save_time_{};
  Nanos resume_time_{};
  std::uint64_t image_size_ = 0;
  std::uint64_t disk_usage_ = 0;

  Verdict verdict_ = Verdict::kIncomplete;
  std::string reason_;
  Timer later_{loop_};
};

}  // namespace

std::unique_ptr<ScriptRun> MakeRehearsedScript(Loop& loop, OwnElement& own,
                                               ScriptRun::Hooks hooks) {
  return std::make_unique<RehearsedScript>(loop, own, std::move(hooks));
}

}  // namespace ssi::queue
