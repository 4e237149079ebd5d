// The home supervisor: the per-job process on the home node. It is the parent
// of CMD, the tracer of the stand-ins, and the subreaper of the whole job. This
// class starts CMD, follows its state and ends the job. Instantiated by
// startup/run_supervisor.cc and adoption/adopting.cc.
#ifndef SSI_JOB_HOME_SUPERVISOR_H_
#define SSI_JOB_HOME_SUPERVISOR_H_

#include <memory>
#include <optional>
#include <string>

#include "deputy/calls/waiter.h"
#include "fs/shared/hash_cache.h"
#include "job/adoption/idle_exit.h"
#include "job/explain/explainer.h"
#include "job/front/front_stops.h"
#include "job/job.h"
#include "job/job_children.h"
#include "job/job_members.h"
#include "job/job_requests.h"
#include "job/placement/placer.h"
#include "job/save/namespaced_job.h"
#include "job/startup/launch.h"

namespace ssi {

// Owner:   its main function (run_supervisor.h, adopting.h).
// Threads: event loop thread only, which is the tracer.
class HomeSupervisor {
 public:
  HomeSupervisor(Loop& loop, JobOptions options, UniqueFd front);

  // Starts CMD. Returns ssirun's exit status on failure, else nullopt.
  std::optional<int> Start(Launch launch);
  void SendLog(std::string_view text) const { job_.front->SendLog(text); }
  // Reports to the front end why CMD cannot start. Returns `status`.
  int FailStart(const std::string& reason, int status) const;
  // Returns CMD's exit status as a shell reports it; 128 + SIGTERM if CMD is
  // still running.
  [[nodiscard]] int ExitStatus() const;

 private:
  std::optional<int> Execute(Launch& launch);
  Status ConnectDaemon();
  [[nodiscard]] wire::RegisterJob Registration() const;
  // Called after registering with a newly started daemon.
  void OnDaemon(const wire::Registered& registered) const;
  std::unique_ptr<JobDirectories> MakeDirectories();
  using OnRemoteJob = std::function<void(Result<wire::SessionOpened>)>;
  void AskForRemoteJob(const wire::OpenSession& open,
                       const OnRemoteJob& opened) const;
  Deputy::Hooks HooksOf(pid_t pid);

  JobChildren::Hooks ChildHooks();
  void OnChildSignal(const signalfd_siginfo& signal = {});
  void PollExplained();
  void PollCommandState();
  void OnCommandState(int code, int status);

  // ---- supervisor_end.cc ----
  void OnFrontMessage(const FrontMessage& message, std::string_view text,
                      const std::vector<UniqueFd>& fds);
  void SignalCommand(const FrontMessage& message);
  FrontStops::Hooks StopHooks();
  void OnFrontGone();
  // Restarts the job from its last checkpoint, if it has one and is configured
  // to. Returns whether it does.
  bool RestartFromCheckpoint(const std::string& reason);
  void OnLost(pid_t pid, const std::string& loss);
  void OnMainEnded(int wait_status);
  void ReportStats();
  void EndIfEmpty();
  void SealUndoLog();
  void OnProcessesRemain();
  void KillJob(const std::string& reason);

  // ---- supervisor_adopted.cc: without a front end ----
  Status ArmIdleExit();
  // Returns false if the request must not be processed further.
  bool AcceptWhileAdopted(const wire::Request& request);
  void BringAllHome();
  void Part();

  // Declared before job_, whose HomeContext borrows them.
  std::unique_ptr<Waiter> waiter_;
  std::unique_ptr<HashCache> hashes_;
  Job job_;
  wire::Registered registered_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<IdleExit> idle_exit_;  // only without a front end
  FrontStops front_stops_;
  // CMD was stopped while traced. The kernel reports that again after the
  // detach.
  bool stop_reported_ = false;
  bool is_stopped_ = false;  // CMD, as last reported
  Timer left_timer_;         // delays OnProcessesRemain() after CMD exits
  std::unique_ptr<Explainer> explainer_;
  JobMembers members_;
  JobChildren children_;
  NamespacedJob space_;
  JobRequests requests_;
  Placer placer_;
  bool front_gone_ = false;
  bool lost_ = false;  // a process was lost with its remote node
  bool ending_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_HOME_SUPERVISOR_H_
