#include "node/control/cluster_requests.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <set>
#include <utility>

#include "node/control/job_router.h"
#include "node/control/task_router.h"
#include "node/hosting/task_admission.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// After this time, the result lists the missing nodes and shows the others.
constexpr Nanos kGatherLimit = 2s;

bool MeansAll(const wire::Request& request) {
  return request.processes().all() || request.jobs().all() ||
         request.moves().all();
}

wire::Request OfOneNode(wire::Request request) {
  request.clear_at();
  switch (request.what_case()) {
    case wire::Request::kProcesses:
      request.mutable_processes()->set_all(false);
      break;
    case wire::Request::kJobs:
      request.mutable_jobs()->set_all(false);
      break;
    case wire::Request::kMoves:
      request.mutable_moves()->set_all(false);
      break;
    default:
      break;
  }
  return request;
}

wire::Unheard& AddUnheard(const wire::Request& request,
                          wire::Response& response) {
  if (request.has_processes()) {
    return *response.mutable_processes()->add_unheard();
  }
  if (request.has_jobs()) {
    return *response.mutable_jobs()->add_unheard();
  }
  return *response.mutable_moves()->add_unheard();
}

// Drops a host's entry for a guest if the home node, which knows more, has
// answered too.
void DropKnownAtHome(const std::set<std::string>& heard,
                     wire::ProcessesResponse& processes) {
  DropDuplicateTasks(processes);
  auto& all = *processes.mutable_processes();
  auto known = std::remove_if(all.begin(), all.end(), [&](const auto& process) {
    return process.guest() && !process.has_direct() &&
           heard.contains(process.home());
  });
  all.erase(known, all.end());
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
    return std::pair(a.home(), a.pid()) < std::pair(b.home(), b.pid());
  });
}

// Drops the checkpoint replicas of jobs whose home node has answered.
void DropReplicas(const std::set<std::string>& heard,
                  wire::JobsResponse& jobs) {
  auto& all = *jobs.mutable_jobs();
  auto known = std::remove_if(all.begin(), all.end(), [&](const auto& job) {
    return job.is_replica() && heard.contains(job.home());
  });
  all.erase(known, all.end());
}

}  // namespace

struct ClusterRequests::Gathering {
  Gathering(Loop& loop, wire::Request asked, Respond then)
      : request(std::move(asked)), respond(std::move(then)), limit(loop) {}

  wire::Request request;
  Respond respond;
  Timer limit;
  wire::Response response{};
  std::set<std::string> missing{};
  std::set<std::string> heard{};

  void Take(const std::string& node, const Result<wire::Response>& answer) {
    if (missing.erase(node) == 0) {
      return;  // too late
    }
    if (answer && answer->error().empty()) {
      heard.insert(node);
      wire::Response part = *answer;
      part.clear_id();
      response.MergeFrom(part);
    } else {
      auto& unheard = AddUnheard(request, response);
      unheard.set_node(node);
      unheard.set_reason(answer ? answer->error() : answer.error().message);
    }
    EndIfComplete();
  }

  void GiveUp() {
    for (const auto& node : std::exchange(missing, {})) {
      auto& unheard = AddUnheard(request, response);
      unheard.set_node(node);
      unheard.set_reason("does not answer");
    }
    EndIfComplete();
  }

  void EndIfComplete() {
    if (!missing.empty()) {
      return;
    }
    limit.Stop();
    if (response.has_processes()) {
      DropKnownAtHome(heard, *response.mutable_processes());
    }
    if (response.has_jobs()) {
      DropReplicas(heard, *response.mutable_jobs());
    }
    if (response.has_moves()) {
      auto& moves = *response.mutable_moves()->mutable_moves();
      std::sort(moves.begin(), moves.end(), [](const auto& a, const auto& b) {
        return a.hop().time() < b.hop().time();
      });
    }
    std::exchange(respond, [](const auto&) {})(std::move(response));
  }
};

bool ClusterRequests::Take(const wire::Request& request,
                           const Respond& respond) {
  if (!request.at().empty() && request.at() != self_) {
    Relay(request, respond);
    return true;
  }
  if (request.at().empty() && MeansAll(request)) {
    Gather(request, respond);
    return true;
  }
  return false;
}

bool ClusterRequests::MayComeFromPeers(const wire::Request& request) {
  switch (request.what_case()) {
    case wire::Request::kProcesses:
    case wire::Request::kJobs:
    case wire::Request::kMoves:
    case wire::Request::kWhy:
    case wire::Request::kWhere:
    case wire::Request::kMove:
    case wire::Request::kSteer:
    case wire::Request::kSignal:
    case wire::Request::kInspect:
    case wire::Request::kCheckpoint:
    case wire::Request::kSwitches:
    case wire::Request::kBring:
    case wire::Request::kExpel:
    case wire::Request::kLeave:
    case wire::Request::kEndsSoon:
    case wire::Request::kFiles:
    case wire::Request::kTaskHost:
      return true;
    default:
      return false;
  }
}

void ClusterRequests::Relay(const wire::Request& request,
                            const Respond& respond) {
  if (!MayComeFromPeers(request)) {
    respond(ErrorResponse("this request is only accepted on the node itself",
                          EINVAL));
    return;
  }
  peers_.Ask(
      request.at(), OfOneNode(request),
      [respond,
       for_tasks = request.has_task_host()](Result<wire::Response> response) {
        // A daemon that knows the request always gives a verdict.
        if (for_tasks && response && !response->has_task_host()) {
          response = TaskHostVerdict(
              wire::TaskHostResponse::REFUSED,
              "its ssid is too old for direct tasks (`ssictl up` upgrades it)");
        }
        respond(response ? *std::move(response)
                         : ErrorResponse(response.error().message));
      });
}

void ClusterRequests::Gather(const wire::Request& request,
                             const Respond& respond) {
  auto gathering = std::make_shared<Gathering>(loop_, request, respond);
  gathering->missing = peers_.Up();
  const std::set<std::string> others = gathering->missing;
  gathering->missing.insert(self_);
  gathering->limit.Start(kGatherLimit, [weak = std::weak_ptr(gathering)] {
    if (auto strong = weak.lock()) {
      strong->GiveUp();
    }
  });
  const wire::Request one = OfOneNode(request);
  for (const auto& node : others) {
    peers_.Ask(node, one, [gathering, node](const auto& response) {
      gathering->Take(node, response);
    });
  }
  answer_(one, [gathering, self = self_](wire::Response response) {
    gathering->Take(self, std::move(response));
  });
}

}  // namespace ssi
