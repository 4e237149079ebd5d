#include "node/control/task_router.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <set>
#include <utility>

#include "base/after.h"
#include "node/control/client_pids.h"
#include "node/control/job_router.h"
#include "process/procfs/stat_fields.h"
#include "proto/frame.h"
#include "proto/task_numbers.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Shorter than the time for which ClusterRequests waits for this node.
constexpr Nanos kBatchListLimit = 1500ms;
// A task host reports a new task with a delay.
constexpr Nanos kTaskReportPause = 50ms;
constexpr int kTaskReportTries = 60;

// At most one of the fields is set.
pid_t SubjectOf(const wire::Request& request) {
  return request.why().pid() + request.where().pid() + request.move().pid() +
         request.steer().pid() + request.checkpoint().pid() +
         request.signal().pid() + request.inspect().pid();
}

// Unlike a home supervisor, a batch stops at Ctrl-Z.
bool IsBatchStopped(pid_t batch) {
  const auto stat = StatFields::Read(HostPid{batch});
  return stat && stat->state() == 'T';
}

}  // namespace

void DropDuplicateTasks(wire::ProcessesResponse& list) {
  auto& all = *list.mutable_processes();
  std::set<std::pair<std::string, pid_t>> of_batches;
  for (const auto& task : all) {
    if (task.has_direct() && !task.guest()) {
      of_batches.emplace(task.home(), task.pid());
    }
  }
  auto is_duplicate = [&of_batches](const wire::ProcessStatus& task) {
    return task.guest() && of_batches.contains({task.home(), task.pid()});
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_duplicate), all.end());
}

bool TaskRouter::Take(const wire::Request& request, const Respond& respond) {
  const pid_t pid = SubjectOf(request);
  const bool is_number = pid >= proto::kFirstTaskNumber;
  const std::string job =
      is_number ? jobs_.direct_batches().JobOf(pid) : jobs_.JobOf(pid);
  if (!job.empty()) {
    const bool is_for_batch =
        is_number ||
        (!request.has_signal() && jobs_.RegistrationOf(job)->direct());
    if (is_for_batch) {
      AskBatch(job, request, respond);
    }
    return is_for_batch;
  }
  // NUMBER@NODE names the home, so a request is never relayed in a circle.
  if ((!is_number || request.at().empty()) && FindHosted(pid)) {
    AskAboutHosted(request, respond, kTaskReportTries);
    return true;
  }
  if (is_number) {
    respond(ErrorResponse(
        fmt::format("there is no process {} on {}, and no running batch has "
                    "such a task (see ssictl ps --all)",
                    pid, node_),
        ESRCH));
  }
  return is_number;
}

void TaskRouter::AskBatch(const std::string& job, const wire::Request& request,
                          const Respond& respond) {
  const pid_t batch = jobs_.RegistrationOf(job)->front();
  if (IsBatchStopped(batch)) {
    respond(ErrorResponse(
        fmt::format("batch {0} is stopped; continue it with kill -CONT {0}",
                    batch),
        EAGAIN));
    return;
  }
  jobs_.AskJob(job, request, [respond](const Result<wire::Response>& answer) {
    respond(answer.value_or(ErrorResponse("the batch has ended", ESRCH)));
  });
}

std::optional<wire::ProcessStatus> TaskRouter::FindHosted(pid_t pid) const {
  if (pid < proto::kFirstTaskNumber) {
    return hooks_.task_of(pid);
  }
  wire::ProcessesResponse hosted;
  hooks_.list_hosted(hosted);
  const auto& all = hosted.processes();
  // Tasks from different homes may have the same number.
  if (std::ranges::count(all, pid, &wire::ProcessStatus::pid) != 1) {
    return std::nullopt;
  }
  return *std::ranges::find(all, pid, &wire::ProcessStatus::pid);
}

void TaskRouter::AskAboutHosted(const wire::Request& request,
                                const Respond& respond, int tries) {
  const auto task = FindHosted(SubjectOf(request));
  if (!task || tries == 0) {
    respond(NoSuchProcess(SubjectOf(request)));
  } else if (request.has_where()) {
    wire::Response response;
    *response.mutable_processes()->add_processes() = *task;
    respond(std::move(response));
  } else if (task->pid() < proto::kFirstTaskNumber || task->home().empty()) {
    After(loop_, kTaskReportPause, [this, request, respond, tries] {
      AskAboutHosted(request, respond, tries - 1);
    });
  } else {
    wire::Request relayed = request;
    relayed.set_at(task->home());
    TranslatePids(relayed,
                  [&task](pid_t pid) { return pid == 0 ? 0 : task->pid(); });
    hooks_.relay(relayed, respond);
  }
}

struct TaskRouter::Listing {
  std::string node;
  wire::Response response;
  Respond respond;  // empty once called
  std::set<pid_t> missing;

  void AddUnheard(pid_t batch, const char* what) {
    auto& unheard = *response.mutable_processes()->add_unheard();
    unheard.set_node(node);
    unheard.set_batch(batch);
    unheard.set_reason(fmt::format("batch {} {}", batch, what));
  }

  void Take(pid_t batch, const Result<wire::Response>& answer) {
    if (missing.erase(batch) > 0 && answer) {
      response.mutable_processes()->MergeFrom(answer->processes());
    }
    if (missing.empty()) {
      Finish();
    }
  }

  void Finish() {
    for (const pid_t batch : std::exchange(missing, {})) {
      AddUnheard(batch, "does not answer");
    }
    if (respond) {
      DropDuplicateTasks(*response.mutable_processes());
      std::exchange(respond, {})(std::exchange(response, {}));
    }
  }
};

void TaskRouter::AddTasks(wire::Response response, Respond respond) {
  hooks_.list_hosted(*response.mutable_processes());
  const auto listing = std::make_shared<Listing>(
      Listing{node_, std::move(response), std::move(respond), {}});
  const auto& batches = jobs_.direct_batches().jobs();
  for (const auto& [first, job] : batches) {
    const pid_t batch = jobs_.RegistrationOf(job)->front();
    if (IsBatchStopped(batch)) {
      listing->AddUnheard(batch, "is stopped");
      continue;
    }
    listing->missing.insert(batch);
    wire::Request request;
    request.mutable_processes()->set_most_bytes(proto::kMaxFrame / 2 /
                                                batches.size());
    jobs_.AskJob(job, request, std::bind_front(&Listing::Take, listing, batch));
  }
  if (listing->missing.empty()) {
    listing->Finish();
  } else {
    After(loop_, kBatchListLimit, [listing] { listing->Finish(); });
  }
}

}  // namespace ssi
