// NamespacedJob: migration of the whole job to another node.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "base/files.h"
#include "checkpoint/processes/stopped_job.h"
#include "job/save/namespaced_job.h"
#include "job/stats.h"
#include "job/whole/departure_checks.h"
#include "job/whole/open_host.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/stat_fields.h"
#include "proto/states.h"

namespace ssi {

namespace {

constexpr const char* kPlacementReason = "requested by the user";

}  // namespace

// Nobody waits for the answer to PlaceWhole's request.
void NamespacedJob::AnswerMove(const wire::Request& request,
                               wire::Response response) const {
  if (request.id() == 0 && request.move().reason() == kPlacementReason &&
      response.move().outcome() != wire::MoveResponse::MOVED &&
      !job_.main_status) {
    spdlog::warn("{} runs at home: {}", job_.options.command[0],
                 response.move().reason());
  }
  job_.Respond(request, std::move(response));
}

bool NamespacedJob::IsWhole(const wire::MoveRequest& move) const {
  return job_.options.moves_whole && move.pid() == job_.options.front;
}

void NamespacedJob::OnWholeMoveRequest(const wire::Request& request) {
  const auto& move = request.move();
  const std::string node = move.node().empty() ? job_.node() : move.node();
  if (move.asker() == wire::MoveRequest::PERSON) {
    members_.Steer(job_.options.front);
  }
  if (!departure_ || job_.main_status) {
    AnswerMove(
        request,
        MigrationRefusal(
            node, "it cannot be saved on this node: see its startup messages",
            EBUSY));
  } else if (termination_ && termination_->IsSaving()) {
    AnswerMove(request, MigrationRefusal(node, "it has got SIGTERM", EBUSY));
  } else if (departure_->busy()) {
    auto refused = MigrationRefusal(node, "it is already migrating", EBUSY);
    refused.mutable_move()->set_refusal(wire::REFUSAL_ANOTHER);
    AnswerMove(request, std::move(refused));
  } else if (node == job_.node()) {
    AnswerMove(request,
               MigrationRefusal(node, "it is there already", EALREADY));
  } else if (move.has_to()) {
    Depart(request);
  } else if (!job_.options.away_from.empty()) {
    AnswerMove(
        request,
        MigrationRefusal(node,
                         fmt::format("only its home node, {}, can migrate it",
                                     job_.options.away_from),
                         EBUSY));
  } else {
    OpenSessionFor(request);
  }
}

void NamespacedJob::OpenSessionFor(const wire::Request& request) {
  const std::string node = request.move().node();
  if (!job_.link) {
    AnswerMove(request,
               MigrationRefusal(node, "this node's ssid is gone", EBUSY));
    return;
  }
  OpenHost(*job_.link, job_.node(), job_.options.front, job_.options.command[0],
           request, [this, request](Opened opened) {
             if (opened) {
               OnWholeMoveRequest(*opened);
             } else {
               AnswerMove(request, std::move(opened.error()));
             }
           });
}

void NamespacedJob::Depart(const wire::Request& request) {
  const auto& move = request.move();
  JobDeparture::Destination to;
  to.node = move.node();
  to.session = move.to();
  to.is_home = to.node == job_.options.away_from;
  to.is_evacuation = move.asker() == wire::MoveRequest::ITS_NODE;
  const std::string reason = move.reason().empty() ? "ssictl" : move.reason();
  to.history = [this, node = to.node, reason] {
    return HistoryWith(node, reason);
  };
  departure_->Begin(to, [this, request, node = to.node](
                            const Result<JobDeparture::Moved>& moved) {
    if (!moved) {
      NoteMove(fmt::format("not moved {} -> {}: {}", job_.node(), node,
                           moved.error().message));
      AnswerMove(request, MigrationRefusal(node, moved.error().message, EBUSY));
      return;
    }
    wire::Response response;
    auto& done = *response.mutable_move();
    done.set_outcome(wire::MoveResponse::MOVED);
    done.set_node(node);
    constexpr double kPerSecond = 1000;
    done.set_milliseconds(InSeconds(moved->whole) * kPerSecond);
    done.set_bytes(moved->bytes);
    AnswerMove(request, std::move(response));
    // The local copy of the job is stopped, and dies with its pid namespace.
    job_.loop.Post([] { ::_exit(0); });
  });
}

// The batch system may send SIGCONT to every process. The job is traced then,
// and cannot leave its stop while its tracer blocks here.
void NamespacedJob::PauseUntilReadable(const UniqueFd& pipe) {
  if (job_.main_status) {
    return;
  }
  if (departure_) {
    departure_->Abort("its node is suspended");
  }
  const HostPid root{job_.main};
  const auto stopped =
      checkpoint::StoppedJob::Stop(root, std::chrono::seconds(5));
  const auto processes = stopped ? LivingOf(root) : std::vector<HostPid>();
  if (char byte = 0; !ReadAll(pipe.get(), &byte, 1)) {
    KillDescendants();
    ::_exit(kOwnFailure);
  }
  // Undo such a SIGCONT: what the user had stopped stays stopped.
  for (const HostPid pid : processes) {
    (void)checkpoint::EnforceGroupStop(pid);
  }
}

void NamespacedJob::PlaceWhole(const std::string& best) {
  const std::string node = job_.options.on.empty() ? best : job_.options.on;
  const bool is_placed =
      job_.options.restore && (job_.options.on.empty() || history_.moves() > 0);
  if (!job_.options.moves_whole || is_placed || node.empty() ||
      node == job_.node()) {
    return;
  }
  wire::Request request;
  auto& move = *request.mutable_move();
  move.set_pid(job_.options.front);
  move.set_node(node);
  move.set_reason(kPlacementReason);
  if (!job_.options.on.empty()) {
    members_.Steer(job_.options.front);
  }
  OnWholeMoveRequest(request);
}

// Returns the job's CPU time on this node, including exited processes.
CpuTime NamespacedJob::UsedByAll() const {
  // proc_pid_stat(5): utime and cutime, followed by stime and cstime.
  constexpr std::array<std::size_t, 2> kTimes = {14, 16};
  rusage ended{};
  ::getrusage(RUSAGE_CHILDREN, &ended);
  CpuTime used{InNanos(ended.ru_utime), InNanos(ended.ru_stime)};
  for (pid_t pid : members_.All()) {
    auto stat = StatFields::Read(HostPid{pid});
    for (std::size_t field : kTimes) {
      used.user += stat ? stat->Time(field) : Nanos(0);
      used.system += stat ? stat->Time(field + 1) : Nanos(0);
    }
  }
  return used;
}

wire::ProcessStats NamespacedJob::StatsOfWhole() const {
  wire::ProcessStats stats = history_.stats();
  stats.set_pid(job_.options.front);
  stats.set_command(Joined(job_.options.command));
  auto* cpu = stats.mutable_cpu();
  auto here = std::find_if(cpu->begin(), cpu->end(), [this](const auto& node) {
    return node.node() == job_.node();
  });
  wire::NodeCpu& sum = here == cpu->end() ? *stats.add_cpu() : *here;
  const CpuTime used = UsedByAll();
  sum.set_node(job_.node());
  sum.set_user(sum.user() + InSeconds(used.user));
  sum.set_system(sum.system() + InSeconds(used.system));
  return stats;
}

wire::JobHistory NamespacedJob::HistoryWith(const std::string& node,
                                            const std::string& reason) const {
  wire::JobHistory history = history_;
  const double now = InSeconds(job_.clock.Real());
  history.set_moves(history.moves() + 1);
  auto& line = *history.add_lines();
  line.set_time(now);
  line.set_text(
      fmt::format("whole job moved {} -> {}: {}", job_.node(), node, reason));
  *history.mutable_stats() = StatsOfWhole();
  auto& hop = *history.mutable_stats()->add_hops();
  hop.set_from(job_.node());
  hop.set_to(node);
  hop.set_moved(true);
  hop.set_reason(reason);
  hop.set_time(now);
  return history;
}

void NamespacedJob::NoteMove(const std::string& text) {
  spdlog::info("{}", text);
  auto& line = *history_.add_lines();
  line.set_time(InSeconds(job_.clock.Real()));
  line.set_text(text);
}

// ---- status for the balancer ------------------------------------------------

wire::ProcessStatus NamespacedJob::StatusOfWhole() const {
  wire::ProcessStatus status;
  status.set_pid(job_.options.front);
  status.set_command(CommandOf(job_.main));
  status.set_job(job_.id);
  status.set_home(job_.node());
  status.set_where(job_.node());
  PutState(status, ProcessState::kHome);
  status.set_steered(members_.IsSteered(job_.options.front));
  std::uint64_t memory = 0;
  auto members = members_.All();
  for (pid_t pid : members) {
    memory += PrivateMemoryOf(HostPid{pid});
  }
  const CpuTime used = UsedByAll();
  status.set_hops(history_.moves());
  if (!history_.lines().empty()) {
    status.set_last(history_.lines().rbegin()->text());
  }
  status.set_memory(memory);
  status.set_cpu_home(InSeconds(used.user + used.system));
  status.set_whole(static_cast<std::uint32_t>(members.size()));
  return status;
}

}  // namespace ssi
