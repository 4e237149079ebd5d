// Handles the daemon's requests for a job that has migrated as a whole. Most
// are forwarded to the home supervisor on the remote node.
#include <cerrno>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/after.h"
#include "base/files.h"
#include "base/ids.h"
#include "base/version.h"
#include "job/relay/home_end.h"
#include "job/whole/open_host.h"
#include "proto/message.h"
#include "proto/states.h"

namespace ssi {

namespace {

// The daemon's request ids count from 1.
constexpr std::uint64_t kEvictionRequest = std::uint64_t{1} << 62;

}  // namespace

wire::RegisterJob HomeEnd::Registration() const {
  wire::RegisterJob job;
  job.set_release(SSI_VERSION);
  job.set_job(job_.where.session().job());
  job.set_supervisor(::getpid());
  job.set_front(job_.front);
  job.set_whole(true);
  job.mutable_near()->Add(job_.near.begin(), job_.near.end());
  return job;
}

// The remote job keeps running even without a daemon here.
void HomeEnd::ConnectDaemon() {
  JobLink::Hooks hooks;
  hooks.on_request = [this](const wire::Request& request) {
    OnRequest(request);
  };
  hooks.on_closed = [] {
  };
  hooks.describe = [this] {
    return Registration();
  };
  hooks.on_registered = [this](const wire::Registered& registered) {
    registered_ = registered;
  };
  auto link = JobLink::Connect(loop_, Registration(), registered_, hooks);
  link_ = link ? *std::move(link) : JobLink::Await(loop_, std::move(hooks));
  link_->ReportArrival(job_.front, job_.command[0], job_.where.history(),
                       job_.where.node());
}

void HomeEnd::OnRequest(const wire::Request& request) {
  if (request.has_move()) {
    OpenSession(request);
  } else if (request.has_suspension()) {
    OnSuspension(request.suspension());
    wire::Response response;
    response.set_id(request.id());
    Respond(response);
  } else {
    Forward(request);
  }
}

void HomeEnd::OnSuspension(const wire::Suspension& suspension) {
  if (!session_ || suspension.node() != job_.where.node()) {
    return;
  }
  if (suspension.suspended() && !session_->reconnector().suspended()) {
    spdlog::warn(
        "the batch system has suspended {}; the job waits until it resumes",
        suspension.node());
  }
  session_->reconnector().SetSuspended(suspension.suspended());
}

void HomeEnd::Evacuate(const std::string& node, const std::string& reason,
                       std::uint64_t request_id) {
  wire::Request request;
  request.set_id(request_id);
  request.mutable_move()->set_asker(wire::MoveRequest::ITS_NODE);
  request.mutable_move()->set_node(node);
  request.mutable_move()->set_reason(reason);
  OpenSession(request);
}

void HomeEnd::OnNodeEnds(std::uint64_t memory, const std::string& reason) {
  Eviction::Subject subject;
  subject.pid = job_.front;
  subject.node = job_.where.node();
  subject.memory = memory;
  subject.presence = [this] {
    return over_ ? Eviction::Presence::kGone : Eviction::Presence::kThere;
  };
  subject.move = [this](const std::string& node, Eviction::OnTried tried) {
    on_evicted_ = std::move(tried);
    Evacuate(node, Eviction::kReason, kEvictionRequest);
  };
  subject.send_home = [this, reason] {
    Evacuate("", reason);
  };
  // Slurm's SIGCONT and second SIGTERM must not find the job stopped for CRIU.
  constexpr std::chrono::milliseconds kSignalBurst{250};
  After(loop_, kSignalBurst,
        [this, subject] { eviction_.Request(*link_, subject); });
}

void HomeEnd::Respond(const wire::Response& response) {
  if (response.id() != kEvictionRequest) {
    link_->Respond(response);
  } else if (const auto tried = std::exchange(on_evicted_, nullptr)) {
    tried(response.move().outcome() != wire::MoveResponse::MOVED &&
          response.move().refusal() != wire::REFUSAL_ANOTHER);
  }
}

// Only the home node decides where the job migrates.
void HomeEnd::OpenSession(const wire::Request& request) {
  const std::string& home = registered_.node();
  wire::Request move = request;
  if (move.move().node().empty()) {
    move.mutable_move()->set_node(home);
  }
  auto respond = [this, id = request.id()](wire::Response response) {
    response.set_id(id);
    Respond(response);
  };
  const std::string& node = move.move().node();
  if (node == job_.where.node()) {
    respond(MigrationRefusal(node, "it is there already", EALREADY));
    return;
  }
  OpenHost(*link_, home, job_.front, job_.command[0], move,
           [this, respond](Opened opened) {
             if (opened) {
               Forward(*opened);
             } else {
               respond(std::move(opened.error()));
             }
           });
}

void HomeEnd::Forward(const wire::Request& request) {
  if (!session_) {
    return;
  }
  const std::string text = proto::Serialize(request);
  const FrontMessage message{FrontMessage::Kind::kRequest, 0};
  session_->channel().Send(
      kTunnelMessage, 0, 0,
      {std::as_bytes(std::span(&message, 1)), std::as_bytes(std::span(text))});
}

// The remote node treats the job as its own, so its ids must be translated.
void HomeEnd::OnResponse(std::string_view text) {
  wire::Response response;
  if (!proto::DecodeMessage(std::as_bytes(std::span(text)), response)) {
    return;
  }
  const std::string& home = registered_.node();
  if (response.has_processes()) {
    auto& all = *response.mutable_processes()->mutable_processes();
    // The first process represents the job; the remote node lists the others.
    if (all.size() > 1) {
      all.DeleteSubrange(1, all.size() - 1);
    }
    for (auto& process : all) {
      process.set_pid(job_.front);
      process.set_job(job_.where.session().job());
      process.set_home(home);
      process.set_where(job_.where.node());
      PutState(process, ProcessState::kAway);
      process.set_cpu_away(process.cpu_home());
      process.set_cpu_home(0);
    }
  }
  if (response.has_why()) {
    auto& process = *response.mutable_why()->mutable_process();
    process.set_pid(job_.front);
    process.set_home(home);
    process.set_where(job_.where.node());
    PutState(process, ProcessState::kAway);
  }
  if (response.has_jobs()) {
    for (auto& job : *response.mutable_jobs()->mutable_jobs()) {
      job.set_pid(job_.front);
      job.set_job(job_.where.session().job());
      job.set_home(home);
      job.set_where(job_.where.node());
      job.set_away(job.processes());
    }
  }
  Respond(response);
}

}  // namespace ssi
