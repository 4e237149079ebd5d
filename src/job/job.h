#ifndef SSI_JOB_JOB_H_
#define SSI_JOB_JOB_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "checkpoint/saved_streams.h"
#include "deputy/deputy.h"
#include "deputy/usage.h"
#include "fs/hash_cache.h"
#include "home_calls/waiter.h"
#include "job/checkpoint_options.h"
#include "job/explainer.h"
#include "job/front.h"
#include "job/front_stops.h"
#include "job/halt.h"
#include "job/handover.h"
#include "job/job_checkpoints.h"
#include "job/job_departure.h"
#include "job/job_link.h"
#include "job/launch.h"
#include "job/processes.h"
#include "job/tenure.h"
#include "proto/control.pb.h"
#include "supervisor/call_tally.h"

namespace ssi {

struct JobOptions {
  pid_t front = -1;               // of ssirun, which the user sees
  std::optional<Handover> begun;  // by a small supervisor
  // The job is this one, somebody else's child, with all below it. There is no
  // CMD then, and no front.
  std::optional<OneProcess> adopted;
  // The number by which people know the job.
  [[nodiscard]] pid_t NamedBy() const {
    return adopted ? adopted->pid() : front;
  }
  std::vector<std::string> command;
  std::string on;     // node where programs are placed; empty: none
  bool best = false;  // CMD is placed where the balancer says
  // For the balancer; as in wire::RegisterJob.
  std::vector<std::string> near;
  std::uint64_t memory = 0;
  std::string bound;
  int stats_fd = -1;             // where the statistics go; borrowed; -1: none
  StandardError standard_error;  // of ssirun
  // Its calls are counted, at home, and what they would cost away is told.
  std::optional<balancer::Costs> explain;
  bool home_clock = false;  // --home-clock
  // Folders that all nodes see, besides those that the node knows.
  std::vector<std::string> shared;
  bool share_files = true;  // else all files are home's
  bool lend_files = true;   // of home, to be read elsewhere
  bool post_writes = true;  // to files of home, without waiting
  CheckpointOptions checkpoints;
  checkpoint::Settings saving;  // what they come to
  // Makes CMD again, in the place of starting it: the number of its process, a
  // stopped child.
  std::function<Result<pid_t>()> restore;
  bool moves_whole = false;  // --engine criu
  std::string away_from;     // its home, where all of it is away here
  wire::JobHistory history;  // of its moves as a whole
  // Where this process and CMD are in a space of the job's own
  // (src/checkpoint): the node's /proc, borrowed. They see neither the front
  // nor its terminal.
  int node_proc = -1;
  [[nodiscard]] bool InOwnSpace() const { return node_proc >= 0; }
  bool verbose = false;
  bool debug = false;
};

// The home supervisor: parent of CMD, tracer of what is away, reaper of all.
//
// Owner:   its main, RunHomeSupervisor.
// Threads: the loop's, which is the tracer.
class Job {
 public:
  // Without `front` what it says goes to its own standard error.
  Job(Loop& loop, JobOptions options, UniqueFd front);
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;
  Job(Job&&) = delete;
  Job& operator=(Job&&) = delete;

  // Starts CMD. The exit status of ssirun where that fails, else nothing.
  std::optional<int> Start(Launch launch);
  void SendLog(std::string_view text);
  // There is no CMD to start: says why; the exit status of ssirun.
  int FailStart(const std::string& reason, int status);
  // As a shell shows it; of a CMD that has not ended, that of SIGTERM.
  [[nodiscard]] int ExitStatus() const;

 private:
  void OnFrontMessage(std::span<const std::byte> data,
                      const std::vector<UniqueFd>& fds);
  void OnFrontGone();
  void SignalCommand(const FrontMessage& message);
  void TellFront(FrontMessage::Kind kind, int value);
  void SendText(FrontMessage::Kind kind, std::string_view text);
  FrontStops::Hooks StopHooks();
  void OnOthersLive();

  // ---- job_adopted.cc: without a front ----
  Status BeginTenure();
  // False where the request is not to be looked at further.
  bool TakeWhileAdopted(const wire::Request& request);
  [[nodiscard]] bool IsHomeToStay(const Deputy& deputy) const;
  [[nodiscard]] std::vector<pid_t> AdoptedMembers() const;
  void BringAllHome();
  void Part();

  // Gets ready to be saved and to move.
  Status BeginInSpace();
  [[nodiscard]] checkpoint::Manifest Describe() const;
  [[nodiscard]] std::int64_t JobStartedAt() const;  // CLOCK_REALTIME, ns
  Status BeginCheckpoints(const std::string& criu,
                          const checkpoint::Manifest& about);
  void CopyToOthers();
  void OnSavedJobEnded(bool well);
  // Of a job in its own space, while CMD and all others stand still: tells,
  // when all that they have written has reached the user, what a checkpoint
  // keeps of their streams.
  using OnSettled = std::function<void(Result<checkpoint::StillStreams>)>;
  void SettleStreams(OnSettled on_settled);
  void OnStreamsSettled(std::int32_t number, std::string_view text,
                        const std::vector<UniqueFd>& fds);
  // CMD and the others are being saved: they stand still, or come home for it.
  [[nodiscard]] bool IsHeld() const { return halt_ && halt_->Holds(); }
  // All of it, to another node.
  [[nodiscard]] bool IsWhole(const wire::MoveRequest& move) const;
  void OnWholeMoveRequest(const wire::Request& request);
  void OpenSessionFor(const wire::Request& request);
  void Depart(const wire::Request& request);
  void PlaceWhole();
  void NoteMove(const std::string& text);
  wire::ProcessStatus StatusOfWhole();
  [[nodiscard]] CpuTime UsedByAll() const;
  [[nodiscard]] wire::ProcessStats StatsOfWhole() const;
  // With a move to `node` just now.
  [[nodiscard]] wire::JobHistory HistoryWith(const std::string& node,
                                             const std::string& reason) const;
  void OnHomeRequest(std::string_view text);
  static bool IsFromHome(const wire::Request& request);
  std::optional<int> Execute(Launch& launch);
  Status ConnectDaemon();
  [[nodiscard]] wire::RegisterJob Registration();
  // One was found that did not know the job.
  void OnDaemon(const wire::Registered& registered);
  std::unique_ptr<JobFolders> MakeFolders();
  void OnRequest(const wire::Request& request);
  void OnProcessesRequest(const wire::Request& request);
  void OnMoveRequest(const wire::Request& request, int tries = 0);
  void OnNextProgramRequest(const wire::Request& request);
  using OnCamp = std::function<void(Result<wire::SessionOpened>)>;
  void AskForCamp(const wire::OpenSession& open, const OnCamp& opened);
  // What the node that a process goes to is told of it.
  void DescribeTo(wire::Enter& enter);
  void OnSteerRequest(const wire::Request& request);
  void OnWhereRequest(const wire::Request& request);
  void OnWhyRequest(const wire::Request& request);
  void OnCheckpointRequest(const wire::Request& request);
  void OnJobsRequest(const wire::Request& request);
  void LookForPlaces(const wire::NodesResponse& nodes, pid_t pid,
                     wire::WhyResponse& why);
  [[nodiscard]] int CodeOf(const Deputy::MoveResult& result, pid_t pid,
                           const std::string& node) const;
  void Respond(const wire::Request& request, wire::Response response);

  void OnEndedAtHome(pid_t pid);
  CpuTime UsedAtHome(pid_t pid);
  void DescribeMember(const Deputy& deputy, wire::ProcessStats& stats);
  void DescribeMain();
  void OnChildSignal();
  void PollExplained();
  void PollDeputies();
  void PollChildren();
  void RetireEnded();
  void TellEnd(const Deputy& deputy);
  void Retire(pid_t pid);
  void Reap(pid_t pid);
  void OnCommandState(int code, int status);
  void OnLost(pid_t pid, const std::string& loss);
  // Lets the job go back to its last checkpoint, if it has one and wants that.
  bool GoBack(const std::string& reason);
  void OnMainEnded(int wait_status);
  void EndIfEmpty();
  void KillJob(const std::string& reason);

  Deputy& DeputyOf(pid_t pid);
  // False, and `then` does not come, where it is at home.
  bool BringHome(pid_t pid, std::function<void()> then, int tries = 0);
  [[nodiscard]] std::vector<pid_t> Members() const;
  [[nodiscard]] bool IsMember(pid_t pid) const;
  [[nodiscard]] pid_t Meant(pid_t node_pid);
  wire::ProcessStatus StatusOf(pid_t pid);
  void Describe(pid_t pid, wire::ProcessStats& stats);
  [[nodiscard]] bool WantsStats() const {
    return options_.stats_fd >= 0 || !options_.away_from.empty();
  }
  void TellStats();

  Loop& loop_;
  JobOptions options_;
  NodePids pids_;
  SystemClock clock_;
  std::string id_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<MessageSocket> front_;  // null: there never was one
  std::unique_ptr<Tenure> tenure_;        // in its place
  bool front_gone_ = false;
  FrontStops front_stops_;
  OnSettled on_settled_;
  std::int32_t settle_number_ = 0;  // of the last one that was asked for
  Timer left_timer_;                // until others count as left behind by CMD
  std::unique_ptr<JobLink> link_;
  wire::Registered registered_;
  std::unique_ptr<Waiter> waiter_;
  std::unique_ptr<HashCache> hashes_;
  std::unique_ptr<HomePlaces> places_;
  std::unique_ptr<Explainer> explainer_;
  std::map<pid_t, std::unique_ptr<Deputy>> deputies_;
  std::map<pid_t, std::unique_ptr<HomeUsage>> home_usage_;  // for --stats
  std::set<pid_t> steered_;  // stay where a person has put them
  // Of these, the ones that only their next program has made so.
  std::set<pid_t> chosen_;
  // Their memory when they were last to be moved.
  std::map<pid_t, std::uint64_t> attempted_;
  std::map<pid_t, wire::ProcessLoad> loads_;  // as the daemon has said
  std::vector<std::unique_ptr<Deputy>> retired_;
  // In a space of its own, while CMD runs.
  std::unique_ptr<Halt> halt_;
  std::unique_ptr<JobCheckpoints> checkpoints_;
  std::unique_ptr<JobDeparture> departure_;
  struct Replicas {
    bool under_way = false;
    unsigned number = 0;  // the last checkpoint that was copied
    std::vector<std::string> nodes;
    std::string failure;
  } replicas_;
  std::vector<wire::ProcessStats> ended_;  // that were moved; WantsStats
  Nanos started_ = clock_.Monotonic();
  Nanos started_real_ = clock_.Real();
  pid_t main_ = -1;
  std::optional<int> main_status_;
  bool lost_ = false;  // a process of it, with the node where it computed
  bool ending_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_H_
