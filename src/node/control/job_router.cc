#include "node/control/job_router.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "base/after.h"
#include "process/procfs/stat_fields.h"
#include "proto/frame.h"

namespace ssi {

wire::Response ErrorResponse(const std::string& error, int code) {
  wire::Response response;
  response.set_error(error);
  response.set_code(code);
  return response;
}

wire::Response NoSuchProcess(std::int32_t pid) {
  return ErrorResponse(fmt::format("process {} does not belong to a job on "
                                   "this node (see ssictl ps --all)",
                                   pid),
                       ESRCH);
}

void JobRouter::AskAll(const wire::Request& request, wire::Response response,
                       Respond respond) {
  struct Gathering {
    wire::Response response;
    std::size_t missing = 0;
    Respond respond;
  };
  auto jobs = jobs_.jobs();
  if (jobs.empty()) {
    respond(std::move(response));
    return;
  }
  auto gathering = std::make_shared<Gathering>(
      Gathering{std::move(response), jobs.size(), std::move(respond)});
  for (const auto& job : jobs) {
    jobs_.AskJob(job, request, [gathering](Result<wire::Response> answer) {
      // A supervisor from an earlier release may not know the request.
      if (answer && answer->error().empty()) {
        answer->clear_id();
        gathering->response.MergeFrom(*answer);
      }
      if (--gathering->missing == 0) {
        gathering->respond(std::move(gathering->response));
      }
    });
  }
}

void JobRouter::List(const wire::ProcessesRequest& wanted, Respond respond) {
  wire::Response guests;
  guests_.List(*guests.mutable_processes());
  hosts_.List(*guests.mutable_processes());
  wire::Request request;
  request.mutable_processes()->set_stats(wanted.stats());
  request.mutable_processes()->set_home_is_full(wanted.home_is_full());
  // The result must fit into one frame. Half is reserved for the basic fields
  // of every process.
  request.mutable_processes()->set_most_bytes(
      proto::kMaxFrame / 2 / std::max<std::size_t>(1, jobs_.jobs().size()));
  AskAll(request, std::move(guests),
         [this, wanted, respond = std::move(respond)](wire::Response response) {
           adoptions_.Complete(wanted, *response.mutable_processes());
           respond(std::move(response));
         });
}

void JobRouter::ListJobs(Respond respond) {
  wire::Request request;
  request.mutable_jobs();
  wire::Response none;
  none.mutable_jobs();
  AskAll(request, std::move(none), std::move(respond));
}

// Returns whether `pid` may be an ssirun that has yet to register or even to
// exec (`ssirun CMD & ssictl migrate $! n2`). Another program that is already
// sleeping or using CPU time will not become one.
bool JobRouter::IsNew(std::int32_t pid) const {
  using namespace std::chrono_literals;
  auto stat = StatFields::Read(HostPid{pid});
  auto started = stat ? stat->started() : std::nullopt;
  // ssirun takes longer when it creates a checkpoint directory on NFS.
  if (!started ||
      clock_.Boot() - *started >= (stat->name() == kFrontName ? 10s : 1s)) {
    return false;
  }
  constexpr std::uint64_t kNotExecuted = 0x40;  // PF_FORKNOEXEC
  constexpr Nanos kTimeOfStart = 50ms;
  return IsOurName(stat->name()) || stat->HasFlag(kNotExecuted) ||
         (stat->state() != 'S' && stat->user_time() < kTimeOfStart);
}

void JobRouter::Ask(std::int32_t pid, const wire::Request& request,
                    Respond respond) {
  std::string job = jobs_.JobOf(pid);
  const bool by_person = request.move().asker() == wire::MoveRequest::PERSON;
  if (job.empty() && by_person && IsNew(pid)) {
    constexpr std::chrono::milliseconds kPause{20};
    After(loop_, kPause, [this, pid, request, respond = std::move(respond)] {
      Ask(pid, request, respond);
    });
    return;
  }
  if (job.empty() || jobs_.RegistrationOf(job)->adopted()) {
    adoptions_.Ask(pid, request, respond);
    return;
  }
  jobs_.AskJob(job, request,
               [respond = std::move(respond)](Result<wire::Response> response) {
                 respond(response ? *std::move(response)
                                  : ErrorResponse(response.error().message));
               });
}

}  // namespace ssi
