#include "job/job_requests.h"

#include <algorithm>
#include <cerrno>
#include <span>

#include "base/after.h"
#include "base/files.h"
#include "deputy/stand_in/movable.h"
#include "job/eligible_nodes.h"
#include "job/stats.h"
#include "job/whole/open_host.h"
#include "process/memory/vmas.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"
#include "proto/message.h"
#include "proto/states.h"

namespace ssi {

namespace {

wire::Response NotOfThisJob(pid_t pid) {
  wire::Response response;
  response.set_error(
      fmt::format("process {} does not belong to this job", pid));
  response.set_code(ESRCH);
  return response;
}

wire::MoveResponse::Outcome ToWire(migration::Outcome outcome) {
  switch (outcome) {
    case migration::Outcome::kMoved:
      return wire::MoveResponse::MOVED;
    case migration::Outcome::kStayed:
      return wire::MoveResponse::STAYED;
    case migration::Outcome::kLost:
      return wire::MoveResponse::LOST;
    case migration::Outcome::kEnded:
      return wire::MoveResponse::ENDED;
  }
  return wire::MoveResponse::UNKNOWN;
}

wire::MoveResponse ToWire(const Deputy::MoveResult& result) {
  wire::MoveResponse move;
  move.set_outcome(ToWire(result.outcome));
  move.set_refusal(result.refusal);
  move.set_reason(result.reason);
  move.set_bytes(result.bytes);
  move.set_milliseconds(result.milliseconds);
  return move;
}

// Runs all checks that a migration makes before it stops the process.
std::optional<std::string> WhyNotMovable(const Deputy& deputy, pid_t pid) {
  auto why = deputy.WhyNotMovable();
  if (why || deputy.Away() || deputy.Moving()) {
    return why;
  }
  auto areas = ReadVmas(LivingThread(HostPid{pid}));
  return areas ? WhyMappingsForbid(*areas) : std::nullopt;
}

}  // namespace

void JobRequests::OnRequest(const wire::Request& request) {
  switch (request.what_case()) {
    case wire::Request::kMove:
      OnMoveRequest(request);
      return;
    case wire::Request::kSteer:
      OnSteerRequest(request);
      return;
    case wire::Request::kWhy:
      OnWhyRequest(request);
      return;
    case wire::Request::kWhere:
      OnWhereRequest(request);
      return;
    case wire::Request::kProcesses:
      OnProcessesRequest(request);
      return;
    case wire::Request::kCheckpoint:
      if (members_.Has(ResolvePid(request.checkpoint().pid()))) {
        space_.OnCheckpointRequest(request);
      } else {
        job_.Respond(request, NotOfThisJob(request.checkpoint().pid()));
      }
      return;
    case wire::Request::kJobs:
      OnJobsRequest(request);
      return;
    case wire::Request::kSuspension:
      job_.context->remote_jobs->OnSuspension(request.suspension());
      job_.Respond(request, {});
      return;
    default: {
      wire::Response response;
      response.set_error("the job does not support this request");
      job_.Respond(request, std::move(response));
      return;
    }
  }
}

void JobRequests::OnHomeRequest(std::string_view text) {
  wire::Request request;
  if (!proto::DecodeMessage(std::as_bytes(std::span(text)), request)) {
    return;
  }
  request.set_id(request.id() | Job::kFromHome);
  // The request names the ssirun at home; here the job host has that role.
  if (request.has_move()) {
    request.mutable_move()->set_pid(job_.options.front);
  } else if (request.has_why()) {
    request.mutable_why()->set_pid(job_.options.front);
  } else if (request.has_where()) {
    request.mutable_where()->set_pid(job_.options.front);
  } else if (request.has_steer()) {
    request.mutable_steer()->set_pid(job_.options.front);
  } else if (request.has_checkpoint()) {
    request.mutable_checkpoint()->set_pid(job_.options.front);
  }
  OnRequest(request);
}

void JobRequests::OnProcessesRequest(const wire::Request& request) {
  members_.RetireEnded();  // the balancer sends this periodically
  wire::Response response;
  auto& list = *response.mutable_processes();
  std::uint64_t left = request.processes().most_bytes();
  if (job_.options.moves_whole) {
    *list.add_processes() = space_.StatusOfWhole();
  }
  for (pid_t pid : members_.All()) {
    auto& status = *list.add_processes();
    status = members_.StatusOf(pid);
    if (job_.options.moves_whole) {
      status.set_steered(true);  // the balancer migrates all or none
    }
    if (!request.processes().stats()) {
      continue;
    }
    wire::ProcessStats stats;
    members_.Describe(pid, stats);
    // The most recent hops suffice for a status.
    constexpr int kMaxHops = 20;
    int more = stats.hops_size() - kMaxHops;
    if (more > 0) {
      stats.mutable_hops()->DeleteSubrange(0, more);
    }
    if (auto size = stats.ByteSizeLong(); size <= left) {
      left -= size;
      *status.mutable_stats() = std::move(stats);
    }
  }
  job_.Respond(request, std::move(response));
}

void JobRequests::OnJobsRequest(const wire::Request& request) {
  wire::Response response;
  wire::JobStatus& job = *response.mutable_jobs()->add_jobs();
  job.set_job(job_.id);
  job.set_pid(job_.options.UserVisiblePid());
  job.set_command(OneLine(Joined(job_.options.command)));
  const bool is_away = !job_.options.away_from.empty();
  job.set_home(is_away ? job_.options.away_from : job_.node());
  job.set_where(is_away ? job_.node() : "");
  job.set_processes(static_cast<std::uint32_t>(members_.All().size()));
  for (const auto& [pid, deputy] : members_.deputies()) {
    job.set_away(job.away() + (deputy->Away() ? 1 : 0));
  }
  job.set_waiting(members_.CountWaiting());
  job.set_started_at(
      InSeconds(job_.clock.Real() - (job_.clock.Monotonic() - job_.started)));
  space_.DescribeCheckpoints(job);
  job_.Respond(request, std::move(response));
}

// Translates a pid in a request. The pid of ssirun (a shell's $!) means CMD.
pid_t JobRequests::ResolvePid(pid_t node_pid) const {
  return node_pid == job_.options.front ? job_.main
                                        : job_.pids.FromNode(node_pid);
}

void JobRequests::OnMoveRequest(const wire::Request& request, int tries) {
  if (space_.IsWhole(request.move())) {
    space_.OnWholeMoveRequest(request);
    return;
  }
  pid_t pid = ResolvePid(request.move().pid());
  if (!members_.Has(pid)) {
    job_.Respond(request, NotOfThisJob(request.move().pid()));
    return;
  }
  if (request.move().next_program_of() != 0) {
    OnNextProgramRequest(request);
    return;
  }
  // Retry while the process is busy. A remote shell returns home to start
  // ssictl, and is migrating back when the request arrives. A job that is being
  // checkpointed must stay at home. And a user need not know that another
  // migration is in progress.
  constexpr int kMaxTries = 500;
  constexpr std::chrono::milliseconds kPause{20};
  const bool by_person = request.move().asker() == wire::MoveRequest::PERSON;
  const Deputy& deputy = members_.DeputyOf(pid);
  const bool busy =
      space_.IsHeld() || (by_person ? deputy.Unsettled() : deputy.InTransit());
  if (busy && tries < kMaxTries) {
    After(job_.loop, kPause,
          [this, request, tries] { OnMoveRequest(request, tries + 1); });
    return;
  }
  std::string node =
      request.move().node().empty() ? job_.node() : request.move().node();
  if (request.move().asker() == wire::MoveRequest::BALANCER &&
      members_.IsSteered(pid)) {
    job_.Respond(request,
                 MigrationRefusal(node, "it was placed manually", EBUSY));
    return;
  }
  std::string reason = request.move().reason();
  if (by_person) {
    reason = reason.empty() ? "ssictl" : reason;
    members_.Steer(pid);
  }
  if (request.move().has_load()) {
    members_.AskedOf(pid).load = request.move().load();
    job_.context->has_room = request.move().home_has_room();
  }
  const bool is_wish = request.move().asker() != wire::MoveRequest::ITS_NODE &&
                       !deputy.Unsettled() && cancellable_.insert(pid).second;
  members_.DeputyOf(pid).Move(
      node, reason,
      [this, request, pid, node, is_wish](const Deputy::MoveResult& result) {
        if (is_wish) {
          cancellable_.erase(pid);
        }
        if (members_.Find(pid) != nullptr) {
          members_.AskedOf(pid).memory = PrivateMemoryOf(HostPid{pid});
        }
        wire::Response answer;
        answer.set_code(CodeOf(result, pid, node));
        *answer.mutable_move() = ToWire(result);
        answer.mutable_move()->set_node(node);
        job_.Respond(request, std::move(answer));
      });
}

void JobRequests::OnNextProgramRequest(const wire::Request& request) {
  const pid_t pid = ResolvePid(request.move().pid());
  const std::string& node = request.move().node();
  if (!node.empty() && members_.Steer(pid)) {
    steered_for_exec_.insert(pid);
  } else if (node.empty() && steered_for_exec_.erase(pid) != 0) {
    members_.Unsteer(pid);
  }
  members_.DeputyOf(pid).PlaceNextProgram(
      HostPid{job_.pids.FromNode(request.move().next_program_of())}, node,
      [this, request](const Deputy::MoveResult& result) {
        wire::Response answer;
        const bool settled = result.outcome == migration::Outcome::kMoved;
        answer.set_code(settled ? 0 : EBUSY);
        *answer.mutable_move() = ToWire(result);
        job_.Respond(request, std::move(answer));
      });
}

// Maps the result of a migration to an errno value for programs.
int JobRequests::CodeOf(const Deputy::MoveResult& result, pid_t pid,
                        const std::string& node) const {
  if (result.outcome == migration::Outcome::kMoved) {
    return 0;
  }
  const Deputy* found = members_.Find(pid);
  if (found == nullptr) {
    return ESRCH;
  }
  return found->Where() == node ? EALREADY : EBUSY;
}

void JobRequests::OnSteerRequest(const wire::Request& request) {
  const bool whole =
      job_.options.moves_whole && request.steer().pid() == job_.options.front;
  pid_t pid = whole ? job_.options.front : ResolvePid(request.steer().pid());
  wire::Response response;
  if (!whole && !members_.Has(pid)) {
    response = NotOfThisJob(request.steer().pid());
  } else if (request.steer().locked()) {
    members_.Steer(pid);
    if (cancellable_.contains(pid)) {
      members_.DeputyOf(pid).AbortMove("cancelled by the user");
    } else if (const Deputy* found = members_.Find(pid);
               found != nullptr && found->placement_machine().IsKeptHome()) {
      if (found->Unsettled()) {  // it is trying to go back just now
        members_.DeputyOf(pid).AbortMove("cancelled by the user");
        After(job_.loop, std::chrono::milliseconds(20),
              [this, request] { OnSteerRequest(request); });
        return;
      }
      members_.DeputyOf(pid).Move(job_.node(), "locked by the user",
                                  [](const Deputy::MoveResult& /*result*/) {});
    }
  } else {
    members_.Unsteer(pid);
  }
  job_.Respond(request, std::move(response));
}

// The reply is kept small, because programs also send this request (libssi).
void JobRequests::OnWhereRequest(const wire::Request& request) {
  pid_t pid = ResolvePid(request.where().pid());
  if (!members_.Has(pid)) {
    job_.Respond(request, NotOfThisJob(request.where().pid()));
    return;
  }
  wire::Response response;
  auto& process = *response.mutable_processes()->add_processes();
  const Deputy* found = members_.Find(pid);
  process.set_pid(job_.pids.ToNode(pid));
  process.set_home(job_.node());
  process.set_where(found == nullptr || found->placement_machine().IsKeptHome()
                        ? job_.node()
                        : found->Place());
  job_.Respond(request, std::move(response));
}

void JobRequests::OnWhyRequest(const wire::Request& request) {
  pid_t pid = ResolvePid(request.why().pid());
  if (pid <= 0) {
    job_.Respond(request, NotOfThisJob(request.why().pid()));
    return;
  }
  wire::Response response;
  auto& why = *response.mutable_why();
  *why.mutable_process() = members_.StatusOf(pid);
  if (job_.options.moves_whole && request.why().pid() == job_.options.front) {
    *why.mutable_process() = space_.StatusOfWhole();
    *why.mutable_history() = space_.history().lines();
  }
  Deputy& deputy = members_.DeputyOf(pid);
  AddHistory(deputy.history(), why);
  deputy.slow_files().Describe(*why.mutable_slow_files());
  for (const std::string& now :
       {GetState(why.process()) == ProcessState::kWaiting ? why.process().last()
                                                          : "",
        deputy.DescribeRemoteAccesses(),
        deputy.placement_machine().DescribeVisit(),
        deputy.DescribeProgress()}) {
    if (!now.empty()) {
      auto& entry = *why.add_history();
      entry.set_time(InSeconds(job_.clock.Real()));
      entry.set_text(now);
    }
  }
  if (auto reason = WhyNotMovable(deputy, pid)) {
    why.set_cantmove(*reason);
  }
  if (!job_.link) {
    job_.Respond(request, std::move(response));
    return;
  }
  wire::Request nodes;
  nodes.mutable_nodes();
  job_.link->Ask(
      std::move(nodes), [this, request, pid, response](
                            const Result<wire::Response>& known) mutable {
        if (known) {
          DescribeTargetNodes(known->nodes(), pid, *response.mutable_why());
        }
        job_.Respond(request, std::move(response));
      });
}

void JobRequests::DescribeTargetNodes(const wire::NodesResponse& nodes,
                                      pid_t pid, wire::WhyResponse& why) {
  const Deputy* found = members_.Find(pid);
  if (found == nullptr) {
    return;
  }
  const Deputy& deputy = *found;
  AddNodeEligibility(
      nodes,
      {deputy.history(), why.process().memory(), members_.AskedOf(pid).memory},
      why);
  // A remote process can always go home. A process at home also needs another
  // node that accepts it.
  if (why.cantmove().empty() && !deputy.Away()) {
    why.set_cantmove(WhyNoEligibleNode(why));
  }
}

}  // namespace ssi
