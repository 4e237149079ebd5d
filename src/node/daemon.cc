#include "node/daemon.h"

#include <signal.h>

#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "balancer/switches.h"
#include "base/paths.h"
#include "base/routine_timer.h"
#include "base/strings.h"
#include "fs/shared/shared_directories.h"
#include "node/membership/self.h"
#include "node/pools/pools.h"
#include "proto/states.h"

namespace ssi {

namespace {

// How long a node that shuts down waits for slow guests. systemd kills it after
// 90 s (DefaultTimeoutStopSec).
constexpr Nanos kLeaveLimit = std::chrono::seconds(60);
// In an allocation it waits for as long as the batch system lets it.
constexpr Nanos kLeaveLimitInAllocation = std::chrono::days(365);

}  // namespace

Daemon::Daemon(Loop& loop, DaemonOptions options, proto::Key key)
    : loop_(loop),
      options_(std::move(options)),
      key_(std::move(key)),
      home_affinity_(options_.cpus, options_.home_cpus),
      moves_(options_.name),
      batches_(options_.name) {}

Daemon::~Daemon() = default;

Status Daemon::Start() {
  SSI_ASSIGN(signals_,
             SignalSource::Make(
                 loop_, {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2},
                 [this](const signalfd_siginfo& info) { OnSignal(info); }));
  SSI_ASSIGN(listener_, proto::Listener::Make(loop_, options_.listen,
                                              [this](UniqueFd socket) {
                                                OnConnection(std::move(socket));
                                              }));
  self_ =
      DescribeSelf(options_, options_.advertise.empty() ? listener_->address()
                                                        : options_.advertise);
  StartSteering();
  StartHosts();
  Peers::Hooks peer_hooks;
  peer_hooks.load = [this] {
    return AdvertisedLoad();
  };
  peer_hooks.on_request = [this](const wire::Request& request,
                                 const Respond& respond) {
    Rouse(loop_);
    OnPeerRequest(request, respond);
  };
  peer_hooks.down = [this](const std::string& node) {
    guests_->OnNodeDown(node);
  };
  peer_hooks.events = [this](const wire::EventsResponse& news) {
    Rouse(loop_);
    control_->NotifySubscribers(news);
  };
  peers_ = std::make_unique<Peers>(loop_, clock_, key_, self_,
                                   std::move(peer_hooks));
  ControlServer::Hooks control_hooks;
  control_hooks.on_request = [this](const wire::Request& request,
                                    Respond respond) {
    // A batch sends these two all the time.
    if (!request.has_nodes() &&
        (!request.has_batch() || batches_.IsNews(request.batch()))) {
      Rouse(loop_);
    }
    OnRequest(request, std::move(respond));
  };
  control_hooks.on_register = [this](const wire::RegisterJob& job) {
    Rouse(loop_);
    return OnRegister(job);
  };
  control_hooks.on_job_ended = [this](const std::string& job) {
    slots_->OnJobEnded(job);
    OnJobEnded(job);
  };
  SSI_TRY(MakePrivateDir(RuntimeDir()));
  SSI_ASSIGN(control_, ControlServer::Listen(loop_, ControlSocketPath(),
                                             std::move(control_hooks)));
  adoptions_ = std::make_unique<Adoptions>(
      loop_, clock_, options_.name, *control_,
      [this] { return (steering_->switches() & balancer::kAdopt) != 0; });
  replicas_ = std::make_unique<Replicas>(loop_, options_.name, *peers_);
  StartPools();
  StartRouters();
  StartHosting();
  PrepareAllocationWatch();
  peers_->Start(listener_->address(), options_.join);
  if (options_.discover) {
    SSI_TRY(StartDiscovery());
  }
  guests_->Prepare();
  StartBalancing();
  StartSlotBroker();
  SSI_TRY(allocation_->Start());
  StartPreemptionHandler();
  AllowRest(loop_, std::bind_front(&Daemon::MayRest, this));
  SSI_TRY(StartWeb());  // last: it queries the nodes at once
  spdlog::info("node {} listens on {}, control socket {}", options_.name,
               listener_->address(), ControlSocketPath());
  return {};
}

void Daemon::StartHosts() {
  GuestHosts::Hooks guest_hooks;
  guest_hooks.is_up = [this](const std::string& node) {
    return node == options_.name || peers_->IsUp(node);
  };
  guest_hooks.refresh_limits = [this] {
    hosting_->SetLimits();
  };
  guest_hooks.why_refused = [this](const balancer::Arrival& guest) {
    return allocation_->WhyRefused(guest.home, guest.memory, guest.seconds);
  };
  guests_ = std::make_unique<GuestHosts>(loop_, clock_, options_,
                                         std::move(guest_hooks));
  job_hosts_ = std::make_unique<JobHosts>(loop_, options_);
  file_hosts_ = std::make_unique<SessionHosts>(loop_, "file-host",
                                               [](const std::string&) {});
  task_hosts_ = std::make_unique<TaskHosts>(loop_, clock_, options_,
                                            listener_->address());
}

void Daemon::StartRouters() {
  const auto answer = std::bind_front(&Daemon::OnRequest, this);
  requests_ = std::make_unique<JobRouter>(loop_, clock_, *control_, *adoptions_,
                                          *guests_, *job_hosts_);
  task_router_ = std::make_unique<TaskRouter>(
      loop_, *control_, options_.name,
      TaskRouter::Hooks{std::bind_front(&TaskHosts::TaskOf, task_hosts_.get()),
                        std::bind_front(&TaskHosts::List, task_hosts_.get()),
                        answer});
  cluster_ =
      std::make_unique<ClusterRequests>(loop_, *peers_, options_.name, answer);
}

// The server listens from the first `ssictl web` on, or at once if its port is
// configured.
Status Daemon::StartWeb() {
  if (!options_.log_moves.empty()) {
    SSI_ASSIGN(migration_log_file_, MigrationLogFile::Open(options_.log_moves));
  }
  web_ = std::make_unique<web::Server>(
      loop_, clock_,
      web::Server::Identity{options_.name,
                            ToHex(key_.Derive("ssi metrics").bytes())},
      [this](const wire::Request& request, Respond respond) {
        OnRequest(request, std::move(respond));
      });
  if (options_.web_port != 0) {
    SSI_TRY(web_->Listen(options_.web_port));
  }
  return {};
}

Status Daemon::StartDiscovery() {
  Discovery::Hooks hooks;
  hooks.is_alone = [this] {
    return !peers_->AnyUp();
  };
  hooks.knows = [this](const std::string& node) {
    return peers_->IsUp(node);
  };
  hooks.join = [this](const std::string& address) {
    peers_->Join(address, [](const Status&) {});
  };
  SSI_ASSIGN(discovery_,
             Discovery::Start(loop_, clock_, key_, self_, std::move(hooks)));
  return {};
}

// Returns the load as advertised to other nodes.
wire::NodeLoad Daemon::AdvertisedLoad() const {
  auto load = Load();
  if ((load.switches() & balancer::kQuiet) != 0) {
    auto switches = load.switches();
    load.Clear();
    load.set_switches(switches);
  }
  return load;
}

wire::NodeLoad Daemon::Load() const {
  auto load = hosting_->Load();
  load.set_time_left(allocation_->TimeLeft());
  load.set_jobs(static_cast<std::uint32_t>(
      control_->jobs().size() + control_->direct_batches().jobs().size()));
  return load;
}

wire::NodesResponse Daemon::Nodes() {
  wire::NodesResponse nodes;
  peers_->List(nodes);
  suspensions_->Mark(nodes);
  // A quiet node still shows its own load locally.
  *nodes.mutable_nodes(0)->mutable_load() = Load();
  for (auto& node : *nodes.mutable_nodes()) {
    for (auto& name : balancer::NamesOf(node.load().switches())) {
      *node.add_switches() = std::move(name);
    }
  }
  pools_->AddTo(nodes);
  return nodes;
}

bool Daemon::HasJobs() const {
  return adoptions_->NeedsBalancing() || !control_->jobs().empty();
}

std::vector<pid_t> Daemon::JobHeads() const {
  auto heads = control_->supervisors();
  for (const auto& [family, head] : adoptions_->heads()) {
    heads.push_back(head);
  }
  return heads;
}

// Then nobody decides anything by this node's load.
bool Daemon::MayRest() const {
  return (IsLoginNode() || !pools_->empty()) && !HasJobs() &&
         (steering_->switches() & balancer::kAdopt) == 0 &&
         guests_->guests() == 0 && task_hosts_->IsVacated();
}

bool Daemon::IsLoginNode() const {
  return options_.login_node.value_or(pools_->MakeLoginNode());
}

void Daemon::StartHosting() {
  Hosting::Hooks hooks;
  hooks.wanted = [this] {
    auto nodes = Nodes();
    return peers_->AnyUp() &&
           std::ranges::any_of(nodes.nodes(), [](const auto& node) {
             return GetState(node) == NodeState::kUp &&
                    (node.load().switches() & balancer::kLooks) != 0;
           });
  };
  hooks.heads = std::bind_front(&Daemon::JobHeads, this);
  hooks.switches = [this] {
    bool looks = options_.balance && HasJobs();
    return steering_->switches() |
           (looks ? std::uint32_t{balancer::kLooks} : 0U) |
           (IsLoginNode() ? std::uint32_t{balancer::kLoginNode} : 0U);
  };
  hooks.promised = [this]() -> std::uint64_t {
    return balancing_ ? balancing_->promised() : 0;
  };
  hooks.closed_to = [this](const std::string& home) {
    return allocation_->WhyRefused(home);
  };
  hosting_ = std::make_unique<Hosting>(loop_, clock_, options_, *guests_,
                                       *task_hosts_, std::move(hooks));
}

void Daemon::PrepareAllocationWatch() {
  work_ = std::make_unique<NodeWork>(*guests_, *job_hosts_, *task_hosts_,
                                     *hosting_, *control_,
                                     std::bind_front(&Daemon::OnRequest, this));
  suspensions_ = std::make_unique<Suspensions>(
      loop_, clock_, DaemonSuspensionHooks(loop_, *peers_, *control_));
  allocation_ = std::make_unique<AllocationWatch>(
      loop_, clock_, options_, *peers_, *work_,
      AllocationWatch::Hooks{
          [this] { Leave({}, [](const auto&) {}); },
          std::bind_front(&Steering::leaving, steering_.get()),
          std::bind_front(&Suspensions::OnAnnouncement, suspensions_.get())});
}

void Daemon::MoveProcess(const wire::MoveRequest& move, Respond respond) {
  wire::Request request;
  *request.mutable_move() = move;
  AskToMove(std::move(request), std::move(respond));
}

void Daemon::StartSlotBroker() {
  slots_ = std::make_unique<SlotBroker>(
      loop_, clock_, balancing_->costs(),
      SlotBroker::Hooks{
          std::bind_front(&Daemon::Nodes, this),
          std::bind_front(&ControlServer::RegistrationOf, control_.get()),
          std::bind_front(&Peers::Ask, peers_.get()),
          std::bind_front(&Balancing::CpusForPlacing, balancing_.get()),
          std::bind_front(&Hosting::MemoryFreeFor, hosting_.get())});
}

void Daemon::StartBalancing() {
  Balancing::Hooks hooks;
  hooks.nodes = [this] {
    return Nodes();
  };
  hooks.has_jobs = [this] {
    return !steering_->leaving() && (peers_->AnyUp() || IsLoginNode()) &&
           HasJobs();
  };
  hooks.send_ping = [this](const std::string& node, std::size_t probe_payload,
                           std::function<void()> answered) {
    wire::Request request;
    request.mutable_status()->mutable_probe_payload()->resize(probe_payload);
    peers_->Ask(node, std::move(request),
                [answered = std::move(answered)](
                    const Result<wire::Response>& response) {
                  if (response) {
                    answered();
                  }
                });
  };
  hooks.job = [this](const std::string& job) {
    return control_->RegistrationOf(job);
  };
  hooks.heads = std::bind_front(&Daemon::JobHeads, this);
  hooks.is_placing = [this](const std::string& job) {
    return slots_->IsPlacing(job);
  };
  hooks.cpus_in_slots = [this] {
    return slots_->UsedCpus();
  };
  hooks.home_cpus = hosting_->HomeCpus();
  hooks.move = std::bind_front(&Daemon::MoveProcess, this);
  hooks.processes = [this](const wire::ProcessesRequest& request,
                           Respond respond) {
    requests_->List(
        request, [this, respond = std::move(respond)](wire::Response response) {
          home_affinity_.Look(response.processes());
          respond(std::move(response));
        });
  };
  hooks.shared =
      DirectoriesToShare(options_.shared, ReadMounts().value_or(Mounts()));
  balancing_ = std::make_unique<Balancing>(loop_, clock_, std::move(hooks));
  if (options_.balance) {
    balancing_->Start();
  }
}

void Daemon::ListWithHostedTasks(Respond respond) {
  requests_->List(
      {}, [this, respond = std::move(respond)](wire::Response response) {
        task_hosts_->List(*response.mutable_processes());
        respond(std::move(response));
      });
}

void Daemon::StartSteering() {
  Steering::Hooks hooks;
  hooks.move = std::bind_front(&Daemon::MoveProcess, this);
  hooks.processes = std::bind_front(&Daemon::ListWithHostedTasks, this);
  hooks.ask_guests_to_leave = [this](const std::string& reason) {
    if (steering_->leaving()) {
      allocation_->Evacuate(reason);
    } else {
      work_->EvictGuests(LeaveBecause(reason));
      work_->EvictTasks(LeaveBecause(reason));
    }
  };
  hooks.knows_guests = [this] {
    return guests_->IsGuestListCurrent() && task_hosts_->IsVacated();
  };
  hooks.leaving = [this] {
    peers_->AnnounceLeaving();
    pools_->Stop();
  };
  hooks.left = [this] {
    pools_->AwaitStop([this] {
      peers_->AnnounceDown();
      spdlog::info("left the cluster");
      // Stop only after the messages just queued.
      loop_.Post([this] { loop_.stop(); });
    });
  };
  steering_ = std::make_unique<Steering>(
      loop_, std::move(hooks),
      (options_.accept_guests ? 0U : std::uint32_t{balancer::kNoGuests}) |
          (options_.adopt ? std::uint32_t{balancer::kAdopt} : 0U));
}

void Daemon::StartPreemptionHandler() {
  PreemptionHandler::Hooks hooks;
  hooks.take_no_more_guests = [this] {
    wire::SwitchesRequest block;
    block.set_on(balancer::kNoGuests);
    steering_->Set(block, [](const auto&) {});
  };
  hooks.ask_guests_to_leave =
      [this](const std::string& reason,
             const std::vector<std::string>& exempt_homes) {
        work_->EvictGuests(LeaveBecause(reason, /*node_ends=*/true),
                           [&](const std::string& home) {
                             return !std::ranges::contains(exempt_homes, home);
                           });
        work_->EvictTasks(LeaveBecause(reason, steering_->leaving()));
      };
  hooks.knows_guests = [this] {
    return guests_->IsGuestListCurrent() && task_hosts_->IsVacated();
  };
  hooks.processes = std::bind_front(&Daemon::ListWithHostedTasks, this);
  hooks.jobs = [this](Respond respond) {
    requests_->ListJobs(std::move(respond));
  };
  hooks.save = [this](std::int32_t pid, Respond respond) {
    wire::Request request;
    request.mutable_checkpoint()->set_pid(pid);
    requests_->Ask(pid, request, std::move(respond));
  };
  preemption_ = std::make_unique<PreemptionHandler>(
      loop_, options_.name, options_.ends_with, std::move(hooks));
}

void Daemon::OnSignal(const signalfd_siginfo& info) {
  switch (info.ssi_signo) {
    case SIGCHLD:
      guests_->Reap();
      return;
    case SIGUSR1:  // batch systems warn their jobs with these
    case SIGUSR2:
      preemption_->Begin([](const auto&) {});
      return;
    case SIGTERM:
      if (options_.allocation.exists()) {
        allocation_->OnNotice();
        return;
      }
      // Slurm sends SIGTERM twice, up to 80 ms apart. A human is slower.
      if (!first_sigterm_ || clock_.Monotonic() - *first_sigterm_ >
                                 std::chrono::milliseconds(500)) {
        first_sigterm_ = clock_.Monotonic();
        OnTerminationSignal();
      }
      return;
    default:
      OnTerminationSignal();
  }
}

void Daemon::OnTerminationSignal() {
  if (steering_->leaving()) {
    spdlog::warn("second termination signal: exiting immediately");
    loop_.stop();
    return;
  }
  Leave({}, [](const auto&) {});
}

void Daemon::Leave(const wire::LeaveRequest& request, Respond respond) {
  spdlog::info(
      "leaving the cluster: guests and this node's processes return home "
      "first");
  Nanos limit =
      options_.allocation.exists() ? kLeaveLimitInAllocation : kLeaveLimit;
  if (request.limit_seconds() > 0) {
    limit = std::chrono::duration_cast<Nanos>(
        std::chrono::duration<double>(std::min(request.limit_seconds(), 1e6)));
  }
  steering_->Leave(limit, std::move(respond));
}

}  // namespace ssi
