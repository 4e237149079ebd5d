#include "node/adopting/adoptions.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "deputy/stand_in/movable.h"
#include "deputy/stand_in/yama.h"
#include "job/stats.h"
#include "job/whole/open_host.h"
#include "node/adopting/process_origin.h"
#include "node/control/job_router.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "proto/states.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kAdoptionScanInterval = 1s;
constexpr Nanos kFastAdoptionScanInterval =
    200ms;  // while a process is about to qualify
// Retry interval for a CPU-bound process that cannot be adopted at present.
constexpr Nanos kAdoptionRetryInterval = 10s;

wire::Response ProcessStays(const std::string& node, const std::string& why) {
  wire::Response response = MigrationRefusal(node, why, EBUSY);
  response.mutable_move()->set_refusal(wire::REFUSAL_OF_PROCESS);
  return response;
}

}  // namespace

Adoptions::Adoptions(Loop& loop, const Clock& clock, std::string node,
                     ControlServer& jobs, std::function<bool()> adopts)
    : clock_(clock),
      node_(std::move(node)),
      jobs_(jobs),
      adopts_(std::move(adopts)),
      launcher_(loop),
      timer_(loop) {
  timer_.Start(Nanos(0), [this] { Look(); });
}

// ---- adoption ---------------------------------------------------------------

void Adoptions::Look() {
  const bool adopts = adopts_();
  if (adopts) {
    cpu_credit_.Look(active_.Look(), clock_.Boot());
  } else {
    active_ = {};
    cpu_credit_ = {};
  }
  std::erase_if(known_,
                [](const auto& one) { return !one.second.process.Lives(); });
  std::erase_if(query_only_, [this](pid_t pid) {
    return !launcher_.IsStarting(pid) && jobs_.JobOf(pid).empty();
  });
  std::erase_if(adopted_trees_, [this, adopts](const auto& one) {
    const auto& [pid, family] = one;
    if (!family.head.Lives()) {
      return true;
    }
    // Drop an idle tree, unless it has a supervisor: remote processes look idle
    // here.
    return family.by == By::kRule &&
           (!adopts || (cpu_credit_.CreditOf(pid) == Nanos(0) &&
                        jobs_.JobOf(pid).empty()));
  });
  timer_.Start(AdoptByRule(), [this] { Look(); });
}

Nanos Adoptions::AdoptByRule() {
  constexpr Nanos kAdoptionThreshold = balancer::CpuCredit::kAdoptionThreshold;
  const Nanos now = clock_.Boot();
  std::erase_if(skipped_until_, [now](auto one) { return one.second <= now; });
  Nanos next = kAdoptionScanInterval;
  expects_ = false;
  for (pid_t pid : cpu_credit_.With(kAdoptionThreshold / 2)) {
    if (skipped_until_.contains(pid) || HeadOf(pid) != 0 ||
        ClassifyProcess(pid).kind != ProcessOrigin::Kind::kOwner) {
      continue;
    }
    const Nanos missing = kAdoptionThreshold - cpu_credit_.CreditOf(pid);
    if (missing > Nanos(0)) {
      expects_ = true;
      next = std::clamp(missing, kFastAdoptionScanInterval, next);
      continue;
    }
    auto why = WhyNotAutoMigrated(pid);
    why =
        why ? why : WhyNotMovable(HostPid{pid}, BaselineOfThisProcess(), false);
    if (why || pid == 1) {
      spdlog::debug("process {} is not adopted: {}", pid, why.value_or("init"));
      skipped_until_[pid] = now + kAdoptionRetryInterval;
    } else {
      Adopt(pid, By::kRule);
    }
  }
  return next;
}

void Adoptions::Adopt(pid_t pid, By by) {
  const pid_t head = HeadOf(pid);
  if (head == pid) {
    adopted_trees_.at(pid).by = by;
  } else if (head == 0 || adopted_trees_.at(head).by == By::kRule) {
    spdlog::info("process {} ({}) is adopted", pid, CommandOf(pid));
    adopted_trees_.emplace(pid,
                           AdoptedTree{ProcessIdentity(pid), by,
                                       fmt::format("{:016x}", RandomId())});
  }
}

pid_t Adoptions::HeadOf(pid_t pid) const {
  if (adopted_trees_.empty()) {
    return 0;
  }
  std::vector<pid_t> all;
  for (const auto& [head, family] : adopted_trees_) {
    all.push_back(head);
  }
  const pid_t head = ClassifyProcess(pid, all).head;
  return adopted_trees_.contains(head) ? head : 0;
}

std::map<std::string, pid_t> Adoptions::heads() const {
  std::map<std::string, pid_t> heads;
  for (const auto& [head, family] : adopted_trees_) {
    heads[family.id] = head;
  }
  return heads;
}

std::string Adoptions::OnRegister(const wire::RegisterJob& job) {
  if (!launcher_.IsStarting(job.front())) {
    Adopt(job.front(), By::kPerson);  // by an earlier daemon
    return "";
  }
  const auto* other = jobs_.RegistrationOf(jobs_.JobOf(job.front()));
  return other != nullptr && other->front() == job.front()
             ? "it has a home supervisor already"
             : "";
}

AdoptionHistory& Adoptions::HistoryOf(pid_t pid) {
  return known_.try_emplace(pid, Known{ProcessIdentity(pid)})
      .first->second.past;
}

void Adoptions::OnParting(const wire::Parting& parting) {
  for (const auto& past : parting.processes()) {
    HistoryOf(past.process().pid()).Add(past);
  }
}

// ---- requests ---------------------------------------------------------------

std::optional<wire::Response> Adoptions::Refuse(
    pid_t pid, const wire::Request& request) const {
  const auto* job = jobs_.RegistrationOf(jobs_.JobOf(pid));
  if ((job != nullptr && !query_only_.contains(job->front())) ||
      HeadOf(pid) != 0 ||
      (known_.contains(pid) && known_.at(pid).process.Lives())) {
    return std::nullopt;
  }
  struct stat info {};
  if (!request.any_process() || pid <= 1) {
    return NoSuchProcess(pid);
  }
  if (::stat(ProcPath(HostPid{pid}, "").c_str(), &info) != 0 ||
      !IsProcess(HostPid{pid})) {
    return ErrorResponse(
        fmt::format("there is no process {} on {} (see ssictl ps --all)", pid,
                    node_),
        ESRCH);
  }
  if (info.st_uid != ::geteuid()) {
    return ErrorResponse(fmt::format("process {} belongs to another user", pid),
                         EPERM);
  }
  // Refuse ssi's own processes, guests, and the jobs of other daemons.
  return ClassifyProcess(pid).kind == ProcessOrigin::Kind::kOwner
             ? std::nullopt
             : std::optional(NoSuchProcess(pid));
}

bool Adoptions::TargetsRemoteNode(const wire::Request& request) const {
  return !request.move().node().empty() && request.move().node() != node_;
}

// Records the user's instructions for a process, which outlast its supervisor.
void Adoptions::RecordUserIntent(pid_t pid, const wire::Request& request) {
  const auto* job = jobs_.RegistrationOf(jobs_.JobOf(pid));
  if (TargetsRemoteNode(request)) {
    query_only_.erase(job != nullptr ? job->front() : pid);
  } else if (job == nullptr && HeadOf(pid) == 0) {
    query_only_.insert(pid);
  }
  if (request.has_steer()) {
    HistoryOf(pid).SetLocked(request.steer().locked());
    if (!request.steer().locked()) {
      Adopt(pid, By::kPerson);
    }
  } else if (request.has_move() && request.move().next_program_of() == 0 &&
             request.move().asker() == wire::MoveRequest::PERSON) {
    HistoryOf(pid).SetLocked(true);
  }
}

std::optional<std::string> Adoptions::WhyBalancerMayNot(pid_t pid) const {
  const auto family = adopted_trees_.find(pid);
  return family != adopted_trees_.end() && family->second.by == By::kPerson
             ? std::nullopt
             : WhyNotAutoMigrated(pid);
}

wire::Response Adoptions::AnswerAtHome(pid_t pid,
                                       const wire::Request& request) const {
  if (request.has_move()) {
    return MigrationRefusal(node_, fmt::format("it is on {} already", node_),
                            EALREADY);
  }
  wire::Response response;
  if (request.has_where()) {
    *response.mutable_processes()->add_processes() = StatusAtHome(pid, node_);
  }
  return response;
}

void Adoptions::Ask(pid_t pid, const wire::Request& request,
                    const Respond& respond, int tries) {
  if (auto refused = Refuse(pid, request)) {
    respond(*std::move(refused));
    return;
  }
  const bool unlocks = request.has_steer() && !request.steer().locked();
  if (auto why = unlocks && HeadOf(pid) == 0 ? WhyYamaForbids(HostPid{pid})
                                             : std::nullopt) {
    respond(ErrorResponse(fmt::format("process {}: {}", pid, *why), EPERM));
    return;
  }
  RecordUserIntent(pid, request);
  const bool by_balancer =
      TargetsRemoteNode(request) &&
      request.move().asker() == wire::MoveRequest::BALANCER;
  if (auto why = by_balancer ? WhyBalancerMayNot(pid) : std::nullopt) {
    respond(ProcessStays(request.move().node(), *why));
    return;
  }
  // Retry, because a supervisor may exit just as the request is sent.
  auto again = [this, pid, request, respond, tries](const Status& last) {
    constexpr int kMaxTries = 4;
    if (tries < kMaxTries && (last || last.error().code == ErrorCode::kGone)) {
      Ask(pid, request, respond, tries + 1);
    } else {
      respond(ErrorResponse(fmt::format(
          "cannot start a home supervisor for process {}: {}", pid,
          last ? "it exited on every attempt" : last.error().message)));
    }
  };
  if (const std::string job = jobs_.JobOf(pid); !job.empty()) {
    jobs_.AskJob(
        job, request,
        [this, pid, request, respond, again](Result<wire::Response> response) {
          if (!response) {
            again(std::unexpected(response.error()));
            return;
          }
          OnAnswer(pid, request, *response);
          respond(*std::move(response));
        });
  } else if (TargetsRemoteNode(request) || request.has_why() ||
             request.has_checkpoint()) {
    const pid_t head = HeadOf(pid);
    launcher_.Start(head != 0 ? head : pid, again);
  } else {
    respond(AnswerAtHome(pid, request));
  }
}

void Adoptions::OnAnswer(pid_t pid, const wire::Request& request,
                         wire::Response& response) {
  if (response.move().outcome() == wire::MoveResponse::MOVED &&
      request.move().asker() == wire::MoveRequest::PERSON) {
    Adopt(pid, By::kPerson);
  }
  if (!response.has_why()) {
    return;
  }
  auto& why = *response.mutable_why();
  if (auto known = known_.find(pid); known != known_.end()) {
    known->second.past.AddTo(why);
  }
  if (auto alone = WhyBalancerMayNot(pid)) {
    why.set_unattended(*alone);
  } else if (HeadOf(pid) == 0 &&
             GetState(why.process()) == ProcessState::kHome) {
    why.set_unattended(adopts_() ? "it has not been busy for 10 s in a row"
                                 : "ssirun did not start it");
  }
}

// ---- lists ------------------------------------------------------------------

void Adoptions::Amend(wire::ProcessStatus& process) const {
  process.set_adopted(true);
  if (auto known = known_.find(process.pid()); known != known_.end()) {
    known->second.past.AddTo(process);
  }
}

// A supervisor lists all descendants of its process, even if it was started
// only for a query or another supervisor manages some of them.
void Adoptions::Complete(const wire::ProcessesRequest& wanted,
                         wire::ProcessesResponse& list) const {
  std::set<pid_t> of_jobs;
  std::map<pid_t, wire::ProcessStatus> told;
  auto all = std::exchange(*list.mutable_processes(), {});
  for (auto& process : all) {
    if (!process.adopted()) {
      of_jobs.insert(process.guest() ? 0 : process.pid());
      *list.add_processes() = std::move(process);
    } else if (!told.contains(process.pid()) ||
               GetState(process) != ProcessState::kHome) {
      told[process.pid()] = std::move(process);
    }
  }
  auto is_anothers = [this](pid_t pid) {
    return adopted_trees_.contains(pid) || IsOurs(pid);
  };
  for (const auto& [head, family] : adopted_trees_) {
    if (of_jobs.contains(head) || !family.head.Lives()) {
      continue;
    }
    for (pid_t pid : WithDescendants({head}, is_anothers)) {
      auto& process = *list.add_processes();
      auto row = told.extract(pid);
      process = row ? std::move(row.mapped()) : StatusAtHome(pid, node_);
      if (!row && wanted.stats()) {
        DescribeAtHome(pid, process.command(), node_, *process.mutable_stats());
      }
      process.set_job(family.id);
      Amend(process);
    }
  }
  for (auto& [pid, process] : told) {
    if (GetState(process) != ProcessState::kHome) {
      Amend(*list.add_processes() = std::move(process));
    }
  }
}

}  // namespace ssi
