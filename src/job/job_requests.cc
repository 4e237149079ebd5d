// What ssictl asks of a job, through the daemon.
#include <algorithm>
#include <cerrno>

#include "base/after.h"
#include "base/files.h"
#include "job/job.h"
#include "job/open_host.h"
#include "job/other_nodes.h"
#include "job/processes.h"
#include "job/stats.h"
#include "process/private_memory.h"
#include "process/threads.h"
#include "process/vmas.h"
#include "stand_in/movable.h"

namespace ssi {

namespace {

wire::Response NotOfThisJob(pid_t pid) {
  wire::Response response;
  response.set_error(fmt::format("process {} is not of this job", pid));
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

// All that a move will ask, before it stops the process.
std::optional<std::string> WhyNotMovable(const Deputy& deputy, pid_t pid) {
  auto why = deputy.WhyNotMovable();
  if (why || deputy.Away()) {
    return why;
  }
  auto areas = ReadVmas(LivingThread(HostPid{pid}));
  return areas ? WhyAreasForbid(*areas) : std::nullopt;
}

}  // namespace

// ---- requests ---------------------------------------------------------------

void Job::OnRequest(const wire::Request& request) {
  if (tenure_ && !TakeWhileAdopted(request)) {
    return;
  }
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
      if (IsMember(Meant(request.checkpoint().pid()))) {
        OnCheckpointRequest(request);
      } else {
        Respond(request, NotOfThisJob(request.checkpoint().pid()));
      }
      return;
    case wire::Request::kJobs:
      OnJobsRequest(request);
      return;
    default: {
      wire::Response response;
      response.set_error("a job does not know this request");
      Respond(request, std::move(response));
      return;
    }
  }
}

void Job::OnProcessesRequest(const wire::Request& request) {
  RetireEnded();  // the balancer asks again and again
  wire::Response response;
  auto& list = *response.mutable_processes();
  std::uint64_t left = request.processes().most_bytes();
  if (options_.moves_whole) {
    *list.add_processes() = StatusOfWhole();
  }
  for (pid_t pid : Members()) {
    auto& status = *list.add_processes();
    status = StatusOf(pid);
    if (options_.moves_whole) {
      status.set_steered(true);  // the balancer moves all or none
    }
    if (!request.processes().stats()) {
      continue;
    }
    wire::ProcessStats stats;
    Describe(pid, stats);
    // The newest hops tell enough of where it stands.
    constexpr int kMostHops = 20;
    int more = stats.hops_size() - kMostHops;
    if (more > 0) {
      stats.mutable_hops()->DeleteSubrange(0, more);
    }
    if (auto size = stats.ByteSizeLong(); size <= left) {
      left -= size;
      *status.mutable_stats() = std::move(stats);
    }
  }
  Respond(request, std::move(response));
}

bool Job::IsMember(pid_t pid) const {
  auto members = Members();
  return std::find(members.begin(), members.end(), pid) != members.end();
}

// A shell's $! is ssirun itself: who names that means CMD.
pid_t Job::Meant(pid_t node_pid) {
  return node_pid == options_.front ? main_ : pids_.FromNode(node_pid);
}

void Job::OnMoveRequest(const wire::Request& request, int tries) {
  if (IsWhole(request.move())) {
    OnWholeMoveRequest(request);
    return;
  }
  pid_t pid = Meant(request.move().pid());
  if (!IsMember(pid)) {
    Respond(request, NotOfThisJob(request.move().pid()));
    return;
  }
  if (request.move().next_program_of() != 0) {
    OnNextProgramRequest(request);
    return;
  }
  // A shell that is away comes home to start ssictl, and is on its way back
  // when that says where it is to go. A job that is being saved is at home. And
  // a person need not know that the balancer, or somebody else, moves it just
  // now.
  constexpr int kMostTries = 500;
  constexpr std::chrono::milliseconds kPause{20};
  const bool by_person = request.move().asker() == wire::MoveRequest::PERSON;
  const Deputy& deputy = DeputyOf(pid);
  const bool busy =
      IsHeld() || (by_person ? deputy.Unsettled() : deputy.OnItsWay());
  if (busy && tries < kMostTries) {
    After(loop_, kPause,
          [this, request, tries] { OnMoveRequest(request, tries + 1); });
    return;
  }
  std::string node =
      request.move().node().empty() ? places_->node : request.move().node();
  if (request.move().asker() == wire::MoveRequest::BALANCER &&
      steered_.contains(pid)) {
    Respond(request,
            StaysWhereItIs(node, "a person has said where it is", EBUSY));
    return;
  }
  std::string reason = request.move().reason();
  if (by_person) {
    reason = reason.empty() ? "ssictl" : reason;
    steered_.insert(pid);
  }
  if (request.move().has_load()) {
    loads_[pid] = request.move().load();
  }
  DeputyOf(pid).Move(
      node, reason,
      [this, request, pid, node](const Deputy::MoveResult& result) {
        attempted_[pid] = PrivateMemoryOf(HostPid{pid});
        wire::Response answer;
        answer.set_code(CodeOf(result, pid, node));
        *answer.mutable_move() = ToWire(result);
        answer.mutable_move()->set_node(node);
        Respond(request, std::move(answer));
      });
}

void Job::OnNextProgramRequest(const wire::Request& request) {
  const pid_t pid = Meant(request.move().pid());
  const std::string& node = request.move().node();
  if (!node.empty() && steered_.insert(pid).second) {
    chosen_.insert(pid);
  } else if (node.empty() && chosen_.erase(pid) != 0) {
    steered_.erase(pid);
  }
  DeputyOf(pid).PlaceNextProgram(
      HostPid{pids_.FromNode(request.move().next_program_of())}, node,
      [this, request](const Deputy::MoveResult& result) {
        wire::Response answer;
        const bool settled = result.outcome == migration::Outcome::kMoved;
        answer.set_code(settled ? 0 : EBUSY);
        *answer.mutable_move() = ToWire(result);
        Respond(request, std::move(answer));
      });
}

void Job::AskForCamp(const wire::OpenSession& open, const OnCamp& opened) {
  if (!link_) {
    opened(Fail(ErrorCode::kGone, "this node's ssid is gone"));
    return;
  }
  wire::Request request;
  *request.mutable_open_session() = open;
  request.mutable_open_session()->set_job(id_);
  request.mutable_open_session()->set_pid(pids_.ToNode(open.pid()));
  link_->Ask(std::move(request), [opened](Result<wire::Response> response) {
    if (!response) {
      opened(std::unexpected(response.error()));
    } else if (!response->error().empty()) {
      opened(Fail(response->refusal() == wire::REFUSAL_ANOTHER
                      ? ErrorCode::kRetry
                      : ErrorCode::kDenied,
                  "{}", response->error()));
    } else {
      opened(response->session());
    }
  });
}

void Job::DescribeTo(wire::Enter& enter) {
  auto known = loads_.find(enter.pid());
  if (known == loads_.end()) {
    enter.mutable_load()->set_need(options_.memory);
  } else {
    *enter.mutable_load() = known->second;
    // Those were of the move that the balancer has just asked for.
    known->second.clear_memory();
    known->second.clear_work();
  }
  enter.set_pid(pids_.ToNode(enter.pid()));
  enter.set_gives_pages(places_->watch != nullptr);
}

// As programs want it: nothing was to be done, or why it cannot be done now.
int Job::CodeOf(const Deputy::MoveResult& result, pid_t pid,
                const std::string& node) const {
  if (result.outcome == migration::Outcome::kMoved) {
    return 0;
  }
  auto found = deputies_.find(pid);
  if (found == deputies_.end()) {
    return ESRCH;
  }
  return found->second->Where() == node ? EALREADY : EBUSY;
}

void Job::OnSteerRequest(const wire::Request& request) {
  const bool whole =
      options_.moves_whole && request.steer().pid() == options_.front;
  pid_t pid = whole ? options_.front : Meant(request.steer().pid());
  wire::Response response;
  if (!whole && !IsMember(pid)) {
    response = NotOfThisJob(request.steer().pid());
  } else if (request.steer().locked()) {
    steered_.insert(pid);
  } else {
    steered_.erase(pid);
  }
  Respond(request, std::move(response));
}

// Short: programs ask this too (libssi).
void Job::OnWhereRequest(const wire::Request& request) {
  pid_t pid = Meant(request.where().pid());
  if (!IsMember(pid)) {
    Respond(request, NotOfThisJob(request.where().pid()));
    return;
  }
  wire::Response response;
  auto& process = *response.mutable_processes()->add_processes();
  auto found = deputies_.find(pid);
  process.set_pid(pids_.ToNode(pid));
  process.set_home(places_->node);
  process.set_where(found == deputies_.end() ? places_->node
                                             : found->second->Place());
  Respond(request, std::move(response));
}

void Job::OnWhyRequest(const wire::Request& request) {
  pid_t pid = Meant(request.why().pid());
  if (pid <= 0) {
    Respond(request, NotOfThisJob(request.why().pid()));
    return;
  }
  wire::Response response;
  auto& why = *response.mutable_why();
  *why.mutable_process() = StatusOf(pid);
  if (options_.moves_whole && request.why().pid() == options_.front) {
    *why.mutable_process() = StatusOfWhole();
    *why.mutable_history() = options_.history.lines();
  }
  Deputy& deputy = DeputyOf(pid);
  AddHistory(deputy.history(), why);
  if (const std::string far = deputy.HowFar(); !far.empty()) {
    auto& entry = *why.add_history();
    entry.set_time(InSeconds(clock_.Real()));
    entry.set_text(far);
  }
  if (auto reason = WhyNotMovable(deputy, pid)) {
    why.set_cantmove(*reason);
  }
  if (!link_) {
    Respond(request, std::move(response));
    return;
  }
  wire::Request nodes;
  nodes.mutable_nodes();
  link_->Ask(std::move(nodes),
             [this, request, pid,
              response](const Result<wire::Response>& known) mutable {
               if (known) {
                 LookForPlaces(known->nodes(), pid, *response.mutable_why());
               }
               Respond(request, std::move(response));
             });
}

void Job::LookForPlaces(const wire::NodesResponse& nodes, pid_t pid,
                        wire::WhyResponse& why) {
  auto found = deputies_.find(pid);
  if (found == deputies_.end()) {
    return;
  }
  const Deputy& deputy = *found->second;
  auto attempted = attempted_.find(pid);
  AddPlaces(nodes,
            {deputy.history(), why.process().memory(),
             attempted == attempted_.end() ? 0 : attempted->second},
            why);
  // Away it can come home; and where nothing of its own keeps it here, another
  // node must take it, too.
  if (why.cantmove().empty() && !deputy.Away()) {
    why.set_cantmove(WhyNowhere(why));
  }
}

wire::ProcessStatus Job::StatusOf(pid_t pid) {
  wire::ProcessStatus status = StatusAtHome(pid, places_->node);
  status.set_pid(pids_.ToNode(pid));
  status.set_job(id_);
  status.set_steered(steered_.contains(pid));
  status.set_adopted(options_.adopted.has_value());
  auto found = deputies_.find(pid);
  if (found != deputies_.end()) {
    const Deputy& deputy = *found->second;
    status.set_where(deputy.Where());
    status.set_state(deputy.Moving() ? "moving"
                     : deputy.Away() ? "away"
                                     : "home");
    if (deputy.Away()) {
      status.set_memory(deputy.MemoryAway());
      status.set_busy_away(InSeconds(deputy.BusyAway()));
    }
    status.set_hops(deputy.history().hops());
    for (const auto& [number, count] : deputy.HomeCalls()) {
      status.set_home_calls(status.home_calls() + count);
    }
    for (const auto& [came, count] : deputy.history().came_home()) {
      status.set_came_home(status.came_home() + count);
    }
    auto away = deputy.CpuAway();
    status.set_cpu_away(InSeconds(away.user + away.system));
    status.set_cpu_age(InSeconds(deputy.CpuAwayAge()));
    if (!deputy.history().lines().empty()) {
      status.set_last(deputy.history().lines().back().text);
    }
    if (const std::string far = deputy.HowFar(); !far.empty()) {
      status.set_last(far);
    }
  }
  return status;
}

void Job::Describe(pid_t pid, wire::ProcessStats& stats) {
  auto found = deputies_.find(pid);
  if (found != deputies_.end()) {
    DescribeMoved(*found->second, places_->node, stats);
  } else {
    DescribeAtHome(pid, CommandOf(pid), places_->node, stats);
  }
  stats.set_pid(pids_.ToNode(pid));
}

}  // namespace ssi
