// ssid, the per-node daemon. Connects membership, guest hosting and load
// balancing, and dispatches requests from the Unix control socket and from
// other nodes. bin/ssid.cc starts it through RunDaemon().
#ifndef SSI_NODE_DAEMON_H_
#define SSI_NODE_DAEMON_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "node/adopting/adoptions.h"
#include "node/allocation/allocation_watch.h"
#include "node/balancing/balancing.h"
#include "node/balancing/home_affinity.h"
#include "node/balancing/migration_log.h"
#include "node/balancing/migration_log_file.h"
#include "node/balancing/slot_broker.h"
#include "node/control/batch_list.h"
#include "node/control/cluster_requests.h"
#include "node/control/control_server.h"
#include "node/control/job_router.h"
#include "node/control/steering.h"
#include "node/control/task_router.h"
#include "node/hosting/guest_hosts.h"
#include "node/hosting/hosting.h"
#include "node/hosting/job_hosts.h"
#include "node/hosting/preemption_handler.h"
#include "node/hosting/replicas.h"
#include "node/hosting/task_hosts.h"
#include "node/log_deduplicator.h"
#include "node/membership/discovery.h"
#include "node/membership/peers.h"
#include "node/membership/suspensions.h"
#include "node/options.h"
#include "node/web/server.h"
#include "proto/greeting.h"
#include "proto/key.h"
#include "proto/listen.h"

namespace ssi {

class Pools;

// The daemon is the only process that holds the cluster key.
//
// Owner:   RunDaemon().
// Threads: event loop thread only.
class Daemon {
 public:
  Daemon(Loop& loop, DaemonOptions options, proto::Key key);
  ~Daemon();
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;
  Daemon(Daemon&&) = delete;
  Daemon& operator=(Daemon&&) = delete;

  Status Start();
  [[nodiscard]] const std::string& address() const {
    return listener_->address();
  }

 private:
  using Respond = std::function<void(wire::Response)>;

  void OnConnection(UniqueFd socket);
  void OnGreeted(proto::Greeted greeted);
  void OnRequest(const wire::Request& request, Respond respond);
  void OnListRequest(const wire::Request& request, Respond respond);
  void OnProcessRequest(const wire::Request& request, Respond respond);
  void OnNodeRequest(const wire::Request& request, Respond respond);
  [[nodiscard]] wire::Response SendSignal(const wire::Request& request) const;
  void OnMoveMade(const wire::MoveMade& made);
  void OnMountWaits(const wire::MountWaits& report);
  void OnPeerRequest(const wire::Request& request, const Respond& respond);
  wire::Registered OnRegister(const wire::RegisterJob& job);
  void OpenSession(const wire::OpenSession& open, const Respond& respond);
  [[nodiscard]] std::string AddressForJob(std::int32_t pid) const;
  void AskToMove(wire::Request request, Respond respond);
  // Opens a session for a process or a job that migrates to this node.
  wire::Response OpenLocalSession(const wire::OpenSession& open);
  [[nodiscard]] Result<wire::SessionOpened> OpenForJob(
      const wire::OpenSession& open) const;
  wire::Response OpenFiles();
  void OnJobEnded(const std::string& job);
  [[nodiscard]] wire::NodeLoad Load() const;
  [[nodiscard]] wire::NodeLoad AdvertisedLoad() const;
  wire::NodesResponse Nodes();
  // Returns whether the balancer has processes to manage.
  [[nodiscard]] bool HasJobs() const;
  [[nodiscard]] std::vector<pid_t> JobHeads() const;
  [[nodiscard]] bool IsLoginNode() const;
  [[nodiscard]] bool MayRest() const;
  Status StartDiscovery();
  Status StartWeb();
  void StartHosts();
  void StartRouters();
  void StartHosting();
  void PrepareAllocationWatch();
  // Lists what Steering and PreemptionHandler wait for.
  void ListWithHostedTasks(Respond respond);
  void MoveProcess(const wire::MoveRequest& move, Respond respond);
  void StartSlotBroker();
  void StartBalancing();
  void StartSteering();
  void StartPreemptionHandler();
  void StartPools();
  void OnSignal(const signalfd_siginfo& info);
  void OnTerminationSignal();
  void Leave(const wire::LeaveRequest& request, Respond respond);

  Loop& loop_;
  DaemonOptions options_;
  proto::Key key_;
  SystemClock clock_;
  std::optional<Nanos> first_sigterm_;
  wire::NodeInfo self_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<proto::Listener> listener_;
  std::vector<std::shared_ptr<std::unique_ptr<proto::Greeting>>> greetings_;
  std::unique_ptr<GuestHosts> guests_;
  std::unique_ptr<JobHosts> job_hosts_;
  std::unique_ptr<TaskHosts> task_hosts_;
  std::unique_ptr<SessionHosts> file_hosts_;  // src/fs/mount
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<Discovery> discovery_;
  std::unique_ptr<ControlServer> control_;
  std::unique_ptr<Adoptions> adoptions_;
  std::unique_ptr<JobRouter> requests_;
  std::unique_ptr<TaskRouter> task_router_;
  std::unique_ptr<Steering> steering_;
  std::unique_ptr<PreemptionHandler> preemption_;
  std::unique_ptr<Hosting> hosting_;
  std::unique_ptr<NodeWork> work_;
  std::unique_ptr<Suspensions> suspensions_;
  std::unique_ptr<AllocationWatch> allocation_;
  std::unique_ptr<Replicas> replicas_;
  std::unique_ptr<Balancing> balancing_;
  std::unique_ptr<SlotBroker> slots_;
  std::unique_ptr<ClusterRequests> cluster_;
  std::unique_ptr<web::Server> web_;
  HomeAffinity home_affinity_;
  MigrationLog moves_;
  std::optional<MigrationLogFile> migration_log_file_;
  BatchList batches_;
  std::unique_ptr<Pools> pools_;
  // For each job of this node, the nodes where it has or had guests.
  std::map<std::string, std::set<std::string>> hosts_of_;
  LogDeduplicator repeats_;
};

// The main function of ssid after option parsing: loads the key, daemonizes
// unless told otherwise, and serves.
int RunDaemon(DaemonOptions options);

}  // namespace ssi

#endif  // SSI_NODE_DAEMON_H_
