// One run of a submitted job, from the start of its allocation until the job
// has ended or is handed over to the next one.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_RUNNER_H_
#define SSI_TASKS_SUBMITTED_RUNNER_RUNNER_H_

#include <memory>
#include <optional>
#include <string>

#include "base/loop.h"
#include "tasks/runs/oom_watch.h"
#include "tasks/submitted/runner/allocation_meter.h"
#include "tasks/submitted/runner/end_plan.h"
#include "tasks/submitted/runner/own_job.h"
#include "tasks/submitted/runner/script_run.h"
#include "tasks/submitted/runner/step_listener.h"

namespace ssi::queue {

// Owner: RunJob().
class Runner {
 public:
  explicit Runner(OwnElement& own);

  // Returns the wait status with which to exit.
  int Run();

 private:
  using Next = EndPlan::Next;
  using RunEnd = ScriptRun::End;
  enum class State : std::uint8_t {
    kStarting,
    kRunning,
    kSaving,
    kTerminating
  };

  static constexpr int kUnfinishedStatus = 75;  // EX_TEMPFAIL
  // With less of its total left, a job gets no further allocation.
  static constexpr Nanos kShortestRest = std::chrono::seconds(15);
  // A job fails at kMaxPenalty. The others are what a run without progress
  // adds.
  static constexpr unsigned kMaxPenalty = 20;
  static constexpr unsigned kPreemptionPenalty = 1;
  static constexpr unsigned kLossPenalty = 4;
  static constexpr unsigned kIdleAllocationPenalty = 7;
  static constexpr unsigned kMaxRepeats = 20;

  [[nodiscard]] std::string WhyHopeless();
  Status Begin();
  void Tick();
  void Listen();
  void OnSignal(int signal);
  [[nodiscard]] bool IsSignalled() const;
  void OnRunning(bool is_repeat);
  void OnCheckpoint();
  void OnNotSaved(const std::string& reason);
  void SetWarning(const std::string& save_failure);
  void AddEvent(const char* kind);
  void BeginCharging();
  void Charge();

  [[nodiscard]] Nanos TimeLeft() const {
    return total_ == Nanos() ? Nanos::max() : total_ - used_;
  }

  // In runner_stop.cc.
  [[nodiscard]] Nanos UntilAllocationEnds() const;
  [[nodiscard]] bool NeedsAnotherAllocation() const;
  [[nodiscard]] bool MustMove() const;
  [[nodiscard]] bool IsOverdue() const;
  [[nodiscard]] bool IsReviewDue();
  // These two ask Slurm.
  std::optional<slurm::JobView> Refresh();
  EndPlan Plan(bool has_stopped);
  void FollowPartition();
  void FollowUpdates();
  void Review();
  void SecureNextRun(Next next);
  void Terminate(Next verdict, bool is_signalled);
  void ApproachTotal();
  void EnforceTotal();

  // In runner_end.cc.
  int Conclude(const RunEnd& end);
  [[nodiscard]] bool MayBeDisturbed() const;
  int ConcludeWithResult(const RunEnd& end);
  int ConcludeUnfinished(const RunEnd& end);
  Status RecordStop(const RunEnd& end);
  int HandOver(EndPlan plan);
  void PrepareNextRun();
  int Finish(accounting::TaskState state, int wait_status,
             const std::string& cause);
  int FinishWith(const RunEnd& end);
  Status RecordResult();
  void NoteDelivery();

  OwnElement& own_;
  OwnSlurmJob slurm_;
  StepListener listener_{own_.job().slurm().path()};
  std::string why_not_saved_;  // by ssi, on this node
  RunKind kind_;
  Loop loop_;
  SystemClock clock_;
  tasks::OomWatch oom_;
  std::unique_ptr<ScriptRun> run_;
  State state_ = State::kStarting;
  std::optional<RunEnd> end_;

  slurm::JobView job_;           // Slurm's last answer
  bool is_undisturbed_ = false;  // by that answer, if there was one
  Nanos total_{};                // 0: no limit
  Nanos used_{};
  Nanos used_before_{};  // this allocation
  // Of the partition that the job has now.
  Nanos longest_allocation_;  // 0: no limit
  bool may_be_preempted_;
  std::optional<tasks::RequeueOption> time_warning_;  // until it is sent
  Nanos checkpointed_for_{};  // the total before whose end it was saved
  Nanos ticked_at_{};
  Nanos reviewed_at_{};
  Nanos stored_at_{};
  Nanos reloaded_at_{};
  unsigned penalty_ = 0;  // before this run
  std::string not_saved_;
  bool has_commented_ = false;  // that it will not fit
  AllocationMeter meter_;
  std::optional<Nanos> signalled_at_;    // by SIGTERM
  bool have_steps_got_sigterm_ = false;  // since the last review
  bool has_listener_ended_ = false;      // likewise
  std::optional<Next> verdict_;          // why it is being terminated
  std::optional<Next> secured_by_;       // what was done before the save
  Timer tick_{loop_};
  Timer review_{loop_};
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_RUNNER_H_
