// Dispatches the requests of users, programs and other daemons.
#include <signal.h>

#include <cerrno>
#include <cstring>

#include <spdlog/spdlog.h>

#include "balancer/switches.h"
#include "base/paths.h"
#include "fs/shared/mount_directories.h"
#include "node/balancing/job_hints.h"
#include "node/daemon.h"
#include "node/pools/pools.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi {

namespace {

wire::Response UpResponse(const wire::NodeInfo& self) {
  wire::Response response;
  *response.mutable_status()->mutable_info() = self;
  response.mutable_status()->set_state("up");
  return response;
}

}  // namespace

wire::Registered Daemon::OnRegister(const wire::RegisterJob& job) {
  wire::Registered registered;
  registered.set_node(options_.name);
  registered.set_mount_source(MountSourceOf(ControlSocketPath()));
  registered.set_login_node(IsLoginNode() && options_.balance &&
                            !balancer::KeepsOwnJobs(steering_->switches()));
  registered.set_grace_seconds(
      static_cast<std::uint32_t>(options_.grace.count()));
  for (unsigned cpu : options_.home_cpus) {
    registered.add_cpus(cpu);
  }
  registered.mutable_static_directories()->Add(
      options_.static_directories.begin(), options_.static_directories.end());
  for (const auto& directory : options_.shared) {
    registered.add_shared(directory);
  }
  std::vector<std::string> named(job.near().begin(), job.near().end());
  if (!job.on().empty()) {
    named.push_back(job.on());
  }
  for (const auto& node : named) {
    if (!peers_->Knows(node)) {
      registered.set_error(fmt::format("no node {} in this cluster; it has {}",
                                       node, peers_->Names()));
    }
  }
  if (job.adopted()) {
    registered.set_error(adoptions_->OnRegister(job));
  }
  if (balancing_ && !job.direct()) {
    balancing_->OnJob();
  }
  if (job.best() && balancing_) {
    balancer::ProcessView process;
    process.work = 1;
    ApplyHints(job, process);
    registered.set_best(balancing_->BestNode(process));
  }
  return registered;
}

// Handles a request about a process of this node's jobs. The job answers it.
void Daemon::OnProcessRequest(const wire::Request& request, Respond respond) {
  if (!request.move().evicted_from().empty()) {
    respond(balancing_->PickSuccessor(request.move(),
                                      control_->JobOf(request.move().pid())));
    return;
  }
  if (!request.move().node().empty() && !peers_->Knows(request.move().node())) {
    respond(ErrorResponse(fmt::format("no node {} in this cluster; it has {}",
                                      request.move().node(), peers_->Names()),
                          ENOENT));
    return;
  }
  if (task_router_->Take(request, respond)) {
    return;
  }
  switch (request.what_case()) {
    case wire::Request::kWhy:
      requests_->Ask(
          request.why().pid(), request,
          [this, respond = std::move(respond)](wire::Response response) {
            if (response.has_why() && !response.why().process().has_direct()) {
              balancing_->Explain(*response.mutable_why());
            }
            respond(std::move(response));
          });
      return;
    case wire::Request::kWhere:
      requests_->Ask(request.where().pid(), request, std::move(respond));
      return;
    case wire::Request::kMove:
      AskToMove(request, std::move(respond));
      return;
    case wire::Request::kSteer:
      requests_->Ask(request.steer().pid(), request, std::move(respond));
      return;
    case wire::Request::kCheckpoint:
      requests_->Ask(request.checkpoint().pid(), request, std::move(respond));
      return;
    case wire::Request::kSignal:
      respond(SendSignal(request));
      return;
    case wire::Request::kInspect:
      respond(
          ErrorResponse(fmt::format("{} is not a direct task (see ssictl ps)",
                                    request.inspect().pid()),
                        ENOTSUP));
      return;
    default:
      return;
  }
}

// Grants no privilege: the requester is the same user and could call kill(2).
wire::Response Daemon::SendSignal(const wire::Request& request) const {
  const wire::SignalRequest& sent = request.signal();
  if (auto refused = adoptions_->Refuse(sent.pid(), request)) {
    return *refused;
  }
  if (::kill(sent.pid(), sent.signal()) != 0) {
    const int error = errno;
    return ErrorResponse(
        fmt::format("signal {} to process {}: {}", sent.signal(), sent.pid(),
                    std::strerror(error)),
        error);
  }
  return {};
}

void Daemon::OnMoveMade(const wire::MoveMade& made) {
  moves_.Add(made);
  if (migration_log_file_) {
    migration_log_file_->Add(made, options_.name,
                             balancing_->ReasonOf(made.pid()));
  }
  spdlog::debug("process {} ({}) {} {} -> {}: {}", made.pid(), made.command(),
                made.hop().moved() ? "moved" : "has not moved",
                made.hop().from(), made.hop().to(), made.hop().reason());
}

void Daemon::OnMountWaits(const wire::MountWaits& report) {
  for (const auto& wait : report.waits()) {
    if (const auto process =
            StatusNumber(ReadStatus(HostPid{wait.thread()}), "Tgid")) {
      const auto pid = static_cast<pid_t>(*process);
      const Nanos waited(wait.nanoseconds());
      balancing_->OnWaited(pid, wait.node(), {waited, wait.requests()});
      adoptions_->OnWaited(pid, waited);
    }
  }
}

// Handles queries.
void Daemon::OnListRequest(const wire::Request& request, Respond respond) {
  wire::Response response;
  switch (request.what_case()) {
    case wire::Request::kProcesses:
      requests_->List(request.processes(), [this, respond = std::move(respond)](
                                               wire::Response processes) {
        balancing_->Measure(*processes.mutable_processes());
        task_router_->AddTasks(std::move(processes), respond);
      });
      return;
    case wire::Request::kJobs:
      requests_->ListJobs(
          [this, respond = std::move(respond)](wire::Response jobs) {
            replicas_->AddTo(*jobs.mutable_jobs());
            batches_.AddTo(*jobs.mutable_jobs());
            respond(std::move(jobs));
          });
      return;
    case wire::Request::kNodes:
      *response.mutable_nodes() = Nodes();
      response.mutable_nodes()->set_mount_source(
          MountSourceOf(ControlSocketPath()));
      break;
    case wire::Request::kMoves:
      *response.mutable_moves() = moves_.Last();
      break;
    case wire::Request::kEvents:
      *response.mutable_events() = peers_->Events();
      break;
    default:
      response = UpResponse(self_);
      break;
  }
  respond(std::move(response));
}

// Handles commands to this node.
void Daemon::OnNodeRequest(const wire::Request& request, Respond respond) {
  switch (request.what_case()) {
    case wire::Request::kJoin:
      peers_->Join(request.join().address(),
                   [respond = std::move(respond)](const Status& joined) {
                     respond(AsResponse(joined));
                   });
      return;
    case wire::Request::kSwitches:
      steering_->Set(request.switches(), respond);
      hosting_->SetLimits();
      return;
    case wire::Request::kBring:
      steering_->Bring(std::move(respond));
      return;
    case wire::Request::kExpel:
      steering_->Expel(std::move(respond));
      return;
    case wire::Request::kEndsSoon:
      preemption_->Begin(std::move(respond));
      return;
    case wire::Request::kTaskHost:
      task_hosts_->admission().OnRequest(request.task_host(), respond);
      return;
    case wire::Request::kLeave:
      Leave(request.leave(), std::move(respond));
      return;
    default:
      return;
  }
}

void Daemon::OnRequest(const wire::Request& request, Respond respond) {
  if (cluster_->Take(request, respond)) {
    return;
  }
  switch (request.what_case()) {
    case wire::Request::kNodes:
    case wire::Request::kProcesses:
    case wire::Request::kJobs:
    case wire::Request::kMoves:
    case wire::Request::kEvents:
    case wire::Request::kStatus:
      OnListRequest(request, std::move(respond));
      return;
    case wire::Request::kWhy:
    case wire::Request::kWhere:
    case wire::Request::kMove:
    case wire::Request::kSteer:
    case wire::Request::kCheckpoint:
    case wire::Request::kSignal:
    case wire::Request::kInspect:
      OnProcessRequest(request, std::move(respond));
      return;
    case wire::Request::kJoin:
    case wire::Request::kSwitches:
    case wire::Request::kBring:
    case wire::Request::kExpel:
    case wire::Request::kLeave:
    case wire::Request::kEndsSoon:
    case wire::Request::kTaskHost:
      OnNodeRequest(request, std::move(respond));
      return;
    case wire::Request::kCopy:
      replicas_->Copy(request.copy(), std::move(respond));
      return;
    case wire::Request::kMoveMade:
      OnMoveMade(request.move_made());
      respond(wire::Response());
      return;
    case wire::Request::kProcessEnded:
      balancing_->OnEnded(request.process_ended());
      respond(wire::Response());
      return;
    case wire::Request::kMountWaits:
      OnMountWaits(request.mount_waits());
      respond(wire::Response());
      return;
    case wire::Request::kParting:
      adoptions_->OnParting(request.parting());
      respond(wire::Response());
      return;
    case wire::Request::kBatch:
      respond(AsResponse(batches_.Hear(request.batch())));
      return;
    case wire::Request::kWorkers:
      pools_->OnRequest(request.workers(), respond);
      return;
    case wire::Request::kWeb:
      respond(web_->IssueLink(request.web()));
      return;
    case wire::Request::kOpenSession:
      OpenSession(request.open_session(), respond);
      return;
    case wire::Request::kFiles:
      respond(OpenFiles());
      return;
    case wire::Request::kSlots:
      slots_->OnRequest(request.slots(), std::move(respond));
      return;
    case wire::Request::kSuspension:
    case wire::Request::kJobEnded:
    case wire::Request::kReplica:
    case wire::Request::WHAT_NOT_SET:
      respond(ErrorResponse("this ssid does not support the request"));
      return;
  }
}

void Daemon::OnPeerRequest(const wire::Request& request,
                           const Respond& respond) {
  if (request.has_job_ended()) {
    guests_->EndJob(request.job_ended().job());
    job_hosts_->EndJob(request.job_ended().job());
    respond(wire::Response());
    return;
  }
  if (request.has_status()) {
    respond(wire::Response());  // the peer only measures the latency
    return;
  }
  if (request.has_suspension()) {
    suspensions_->OnAnnouncement(request.suspension());
    respond(wire::Response());
    return;
  }
  if (request.has_slots()) {
    wire::Response response;
    *response.mutable_slots() = hosting_->LeaseSlots(request.slots());
    respond(std::move(response));
    return;
  }
  if (request.has_replica()) {
    replicas_->OnRequest(request.replica(), respond);
    return;
  }
  if (request.has_open_session()) {
    respond(OpenLocalSession(request.open_session()));
  } else if (ClusterRequests::MayComeFromPeers(request)) {
    wire::Request here = request;
    here.set_at(options_.name);
    // Otherwise another node could obtain the memory of any program running
    // here.
    here.set_any_process(request.any_process() && options_.accept_jobs);
    if (request.has_switches() && !options_.accept_jobs) {
      here.mutable_switches()->set_on(request.switches().on() &
                                      ~std::uint32_t{balancer::kAdopt});
    }
    OnRequest(here, respond);
  } else {
    respond(ErrorResponse("this request is not valid between nodes"));
  }
}

}  // namespace ssi
