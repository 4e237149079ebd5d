#include "node/up/placements.h"

#include <cerrno>
#include <set>
#include <thread>

#include "base/clock.h"
#include "base/paths.h"
#include "node/control/control_client.h"
#include "proto/states.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

// A job looks for a new daemon once a second, and gossip takes a few.
constexpr Nanos kRejoinLimit = 10s;
constexpr auto kRejoinPoll = 100ms;
constexpr auto kMigrationLimit = 60min;

std::map<std::string, std::uint64_t> IncarnationsOfNodesUp() {
  wire::Request request;
  request.mutable_nodes();
  std::map<std::string, std::uint64_t> incarnations;
  const auto answer =
      AskDaemon(ControlSocketPaths(), request).value_or(wire::Response());
  for (const auto& node : answer.nodes().nodes()) {
    if (GetState(node) == NodeState::kUp) {
      incarnations[node.info().name()] = node.info().incarnation();
    }
  }
  return incarnations;
}

// Unlike the process list, this sees through a temporary return home.
std::string AssignedNodeOf(const wire::ProcessStatus& process) {
  if (process.where() != process.home() || process.hops() == 0) {
    return process.where();
  }
  wire::Request request;
  request.set_at(process.home());
  request.mutable_where()->set_pid(process.pid());
  const auto answer = AskDaemon(ControlSocketPaths(), request);
  return answer && !answer->processes().processes().empty()
             ? answer->processes().processes(0).where()
             : process.where();
}

// Retries until `deadline`, while the job and the nodes find each other. A
// process that has exited is no error.
Status SendBack(const wire::ProcessStatus& process, Nanos deadline) {
  wire::Request request;
  request.set_at(process.home());
  request.set_any_process(process.adopted());
  auto& move = *request.mutable_move();
  move.set_pid(process.pid());
  move.set_node(process.where());
  move.set_wait(true);
  move.set_reason("back after ssictl up");
  move.set_asker(process.steered() ? wire::MoveRequest::PERSON
                                   : wire::MoveRequest::ITS_NODE);
  for (;; std::this_thread::sleep_for(kRejoinPoll)) {
    const auto answer =
        AskDaemon(ControlSocketPaths(), request, kMigrationLimit);
    const int code = answer ? answer->code() : answer.error().sys_errno;
    const bool is_transient =
        !answer || answer->move().refusal() == wire::REFUSAL_ANOTHER;
    if (is_transient && SystemClock().Monotonic() < deadline) {
      continue;
    }
    if (code == EALREADY || code == ESRCH ||
        (answer && answer->move().outcome() == wire::MoveResponse::MOVED)) {
      return {};
    }
    return Fail(ErrorCode::kDenied, "{}",
                answer ? answer->move().reason() : answer.error().message);
  }
}

}  // namespace

Placements Placements::Record() {
  Placements placements;
  placements.incarnations_ = IncarnationsOfNodesUp();
  if (placements.incarnations_.size() < 2) {
    return placements;
  }
  wire::Request request;
  request.mutable_processes()->set_all(true);
  const auto answer =
      AskDaemon(ControlSocketPaths(), request).value_or(wire::Response());
  std::set<std::string> jobs;
  for (const auto& process : answer.processes().processes()) {
    // A whole job that is away does not tell who has placed it.
    if (process.steered() || process.whole() > 0) {
      jobs.insert(process.job());
    }
  }
  for (wire::ProcessStatus process : answer.processes().processes()) {
    if (!process.guest() && jobs.contains(process.job())) {
      process.set_where(AssignedNodeOf(process));
      if (process.where() != process.home()) {
        placements.processes_.push_back(std::move(process));
      }
    }
  }
  return placements;
}

void Placements::Restore(Report& report) const {
  if (processes_.empty()) {
    return;
  }
  auto before = incarnations_;
  auto now = IncarnationsOfNodesUp();
  const Nanos deadline = SystemClock().Monotonic() + kRejoinLimit;
  for (const auto& process : processes_) {
    if (now[process.home()] == before[process.home()] &&
        now[process.where()] == before[process.where()]) {
      continue;
    }
    const std::string name =
        fmt::format("{}@{}", process.pid(), process.home());
    report.Progress(
        fmt::format("sending process {} back to {}", name, process.where()));
    if (const Status sent = SendBack(process, deadline); !sent) {
      report.Failure(fmt::format(
          "process {0} has not returned to {1}: {2}; see `ssictl why {0}`",
          name, process.where(), sent.error().message));
    }
  }
}

}  // namespace ssi::up
