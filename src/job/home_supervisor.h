#ifndef SSI_JOB_HOME_SUPERVISOR_H_
#define SSI_JOB_HOME_SUPERVISOR_H_

#include <memory>
#include <optional>
#include <string>

#include "fs/hash_cache.h"
#include "home_calls/waiter.h"
#include "job/explain/explainer.h"
#include "job/front/front_stops.h"
#include "job/job.h"
#include "job/whole/job_in_space.h"
#include "job/job_members.h"
#include "job/job_requests.h"
#include "job/startup/launch.h"
#include "job/adoption/idle_exit.h"

namespace ssi {

// Parent of CMD, tracer of what is away, reaper of all: how a job begins and
// ends.
//
// Owner:   its main (run_supervisor.h, adopting.h).
// Threads: the loop's, which is the tracer.
class HomeSupervisor {
 public:
  HomeSupervisor(Loop& loop, JobOptions options, UniqueFd front);

  // Starts CMD. The exit status of ssirun where that fails, else nothing.
  std::optional<int> Start(Launch launch);
  void SendLog(std::string_view text) const { job_.front->SendLog(text); }
  // There is no CMD to start: says why; the exit status of ssirun.
  int FailStart(const std::string& reason, int status) const;
  // As a shell shows it; of a CMD that has not ended, that of SIGTERM.
  [[nodiscard]] int ExitStatus() const;

 private:
  std::optional<int> Execute(Launch& launch);
  Status ConnectDaemon();
  [[nodiscard]] wire::RegisterJob Registration() const;
  // One was found that did not know the job.
  void OnDaemon(const wire::Registered& registered) const;
  std::unique_ptr<JobDirectories> MakeDirectories();
  using OnRemoteJob = std::function<void(Result<wire::SessionOpened>)>;
  void AskForRemoteJob(const wire::OpenSession& open, const OnRemoteJob& opened) const;
  Deputy::Hooks HooksOf(pid_t pid);

  void OnChildSignal();
  void PollExplained();
  void PollDeputies();
  void PollChildren();
  void Reap(pid_t pid);
  void OnCommandState(int code, int status);

  // ---- supervisor_end.cc ----
  void OnFrontMessage(const FrontMessage& message, std::string_view text,
                      const std::vector<UniqueFd>& fds);
  void SignalCommand(const FrontMessage& message);
  FrontStops::Hooks StopHooks();
  void OnFrontGone();
  // Lets the job go back to its last checkpoint, if it has one and wants that.
  bool GoBack(const std::string& reason);
  void OnLost(pid_t pid, const std::string& loss);
  void OnMainEnded(int wait_status);
  void TellStats();
  void EndIfEmpty();
  void OnOthersLive();
  void KillJob(const std::string& reason);

  // ---- supervisor_adopted.cc: without a front ----
  Status ArmIdleExit();
  // False where the request is not to be looked at further.
  bool TakeWhileAdopted(const wire::Request& request);
  void BringAllHome();
  void Part();

  // Before the job, whose places borrow them.
  std::unique_ptr<Waiter> waiter_;
  std::unique_ptr<HashCache> hashes_;
  Job job_;
  wire::Registered registered_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<IdleExit> idle_exit_;  // in the place of a front
  FrontStops front_stops_;
  // CMD was stopped while traced. The kernel reports that again after the
  // detach.
  bool stop_is_told_ = false;
  Timer left_timer_;  // until others count as left behind by CMD
  std::unique_ptr<Explainer> explainer_;
  JobMembers members_;
  JobInSpace space_;
  JobRequests requests_;
  bool front_gone_ = false;
  bool lost_ = false;  // a process of it, with the node where it computed
  bool ending_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_HOME_SUPERVISOR_H_
