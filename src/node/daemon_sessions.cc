// The daemon's part in sessions: routes incoming connections, and admits
// migrating processes and jobs.
#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "balancer/switches.h"
#include "base/files.h"
#include "node/daemon.h"
#include "node/membership/reachable_address.h"

namespace ssi {

namespace {

// Limit on unidentified connections; further ones are dropped. Each has five
// seconds to identify itself.
constexpr std::size_t kMaxGreetings = 256;

}  // namespace

// ---- the port ---------------------------------------------------------------

void Daemon::OnConnection(UniqueFd socket) {
  if (greetings_.size() >= kMaxGreetings) {
    return;
  }
  auto greeting = std::make_shared<std::unique_ptr<proto::Greeting>>();
  greetings_.push_back(greeting);
  *greeting = proto::Greeting::Accepting(
      loop_, std::move(socket),
      [this, weak = std::weak_ptr(greeting)](Result<proto::Greeted> greeted) {
        if (auto strong = weak.lock()) {
          std::erase(greetings_, strong);
          loop_.Post([strong] {});
        }
        if (greeted) {
          OnGreeted(*std::move(greeted));
        } else if (repeats_.IsNew(greeted.error().message)) {
          spdlog::warn("a connection was refused: {}", greeted.error().message);
        }
      },
      proto::kGreetingTimeout,
      [this](const proto::SessionId& session) {
        return guests_->Has(session) || job_hosts_->hosts().Has(session) ||
               task_hosts_->Has(session);
      });
}

void Daemon::OnGreeted(proto::Greeted greeted) {
  if (greeted.preamble.purpose == proto::Purpose::kPeer) {
    if (proto::SendAnswer(greeted.socket.get(), proto::Verdict::kOk)) {
      peers_->Accept(std::move(greeted));
    }
    return;
  }
  if (job_hosts_->hosts().Has(greeted.preamble.session)) {
    job_hosts_->hosts().Connect(std::move(greeted));
  } else if (task_hosts_->Has(greeted.preamble.session)) {
    task_hosts_->Connect(std::move(greeted));
  } else if (file_hosts_->Has(greeted.preamble.session)) {
    file_hosts_->Connect(std::move(greeted));
  } else {
    guests_->Connect(std::move(greeted));
  }
}

// ---- sessions ---------------------------------------------------------------

wire::Response Daemon::OpenLocalSession(const wire::OpenSession& open) {
  auto opened = open.whole() ? OpenForJob(open) : guests_->Open(open);
  wire::Response response;
  if (opened) {
    *response.mutable_session() = *opened;
  } else {
    response.set_error(opened.error().message);
    response.set_refusal(opened.error().code == ErrorCode::kRetry
                             ? wire::REFUSAL_ANOTHER
                             : wire::REFUSAL_OF_NODE);
  }
  return response;
}

Result<wire::SessionOpened> Daemon::OpenForJob(
    const wire::OpenSession& open) const {
  if (!options_.accept_jobs) {
    return Fail(ErrorCode::kDenied,
                "{} takes no whole jobs (ssid --accept-jobs)", options_.name);
  }
  const auto load = Load();
  std::string closed =
      balancer::WhyClosed(load.switches() & ~std::uint32_t{balancer::kQuiet});
  if (closed.empty()) {
    closed =
        allocation_->WhyRefused(open.home(), open.memory(), open.seconds());
  }
  if (!closed.empty()) {
    return Fail(ErrorCode::kDenied, "{}: {}", options_.name, closed);
  }
  if (open.memory() > load.memory_free()) {
    return Fail(ErrorCode::kDenied, "it needs {}, and {} has {} free",
                FormatSize(open.memory()), options_.name,
                FormatSize(load.memory_free()));
  }
  return job_hosts_->Open(open);
}

// Opens a session for a local or remote mount of this node's files.
wire::Response Daemon::OpenFiles() {
  if (!options_.accept_jobs) {
    return ErrorResponse(
        fmt::format("{} does not export its files (ssid --accept-jobs)",
                    options_.name),
        EACCES);
  }
  auto opened = file_hosts_->Open(wire::GuestSetup());
  if (!opened) {
    return ErrorResponse(opened.error().message);
  }
  opened->set_address(self_.address());
  wire::Response response;
  *response.mutable_session() = *std::move(opened);
  return response;
}

// Returns the address at which the job of `pid`, which has migrated as a whole,
// can reach this node.
std::string Daemon::AddressForJob(std::int32_t pid) const {
  const auto hosts = hosts_of_.find(control_->JobOf(pid));
  const std::string there = hosts == hosts_of_.end() || hosts->second.empty()
                                ? ""
                                : peers_->AddressOf(*hosts->second.begin());
  return Reachable(self_.address(), HostToward(there));
}

void Daemon::OpenSession(const wire::OpenSession& open,
                         const Respond& respond) {
  wire::Request request;
  *request.mutable_open_session() = open;
  balancing_->Describe(*request.mutable_open_session());
  if (const auto* job = control_->RegistrationOf(open.job())) {
    request.mutable_open_session()->set_release(
        job->release() == self_.version() ? "" : job->release());
  }
  const std::string& node = open.node();
  if (node == options_.name && open.whole()) {  // the job returns home
    auto opened = job_hosts_->Open(request.open_session());
    if (!opened) {
      respond(ErrorResponse(opened.error().message));
      return;
    }
    opened->set_address(AddressForJob(open.pid()));
    wire::Response response;
    *response.mutable_session() = *std::move(opened);
    respond(std::move(response));
    return;
  }
  if (node == options_.name) {
    respond(ErrorResponse("a process cannot be sent to its own node"));
    return;
  }
  if (steering_->leaving()) {
    respond(ErrorResponse("its home is leaving the cluster"));
    return;
  }
  // Record the node first: it may open the session but fail to reply.
  hosts_of_[open.job()].insert(node);
  peers_->Ask(node, std::move(request),
              [respond](Result<wire::Response> response) {
                respond(response ? *std::move(response)
                                 : ErrorResponse(response.error().message));
              });
}

// Migration to an existing remote job opens no session through the daemons, so
// the request itself carries this daemon's measurements of the process.
void Daemon::AskToMove(wire::Request request, Respond respond) {
  const std::int32_t pid = request.move().pid();
  wire::OpenSession known;
  known.set_pid(pid);
  known.set_job(control_->JobOf(pid));
  balancing_->Describe(known);
  auto& load = *request.mutable_move()->mutable_load();
  load.set_memory(known.memory());
  load.set_work(known.work());
  load.set_need(known.need());
  load.set_seconds(known.seconds());
  request.mutable_move()->set_home_has_room(hosting_->HasSpareMemory());
  requests_->Ask(pid, request, std::move(respond));
}

void Daemon::OnJobEnded(const std::string& job) {
  for (const auto& node : hosts_of_[job]) {
    peers_->NotifyJobEnded(node, job);
  }
  hosts_of_.erase(job);
}

}  // namespace ssi
