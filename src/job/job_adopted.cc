// A job whose processes were there before its home supervisor (tenure.h).
#include <signal.h>

#include <algorithm>
#include <cerrno>

#include "base/after.h"
#include "job/job.h"
#include "job/open_host.h"
#include "job/stats.h"

namespace ssi {

namespace {

constexpr const char* kToEnd = "its home supervisor is to end";

}  // namespace

Status Job::BeginTenure() {
  Tenure::Hooks hooks;
  hooks.all_home = [this] {
    RetireEnded();
    return std::ranges::all_of(deputies_, [this](const auto& entry) {
      return IsHomeToStay(*entry.second);
    });
  };
  hooks.use = [this] {
    return !options_.adopted ? Tenure::Use::kForGood
           : link_ && link_->registered() && options_.adopted->Lives()
               ? Tenure::Use::kIfAsked
               : Tenure::Use::kNone;
  };
  hooks.bring_home = [this] {
    BringAllHome();
  };
  // The kernel tells only the leader of a session, and that is the shell to be.
  hooks.hung_up = [this] {
    if (main_ > 0 && !main_status_) {
      ::kill(main_, SIGHUP);
    }
  };
  hooks.end = [this] {
    Part();
  };
  SSI_ASSIGN(tenure_, Tenure::Begin(loop_, clock_, std::move(hooks)));
  return {};
}

// What one that parts leaves unanswered, its daemon asks of the next one.
bool Job::TakeWhileAdopted(const wire::Request& request) {
  const std::string& node = request.move().node();
  if (tenure_->state() == Tenure::State::kLetsGo && !node.empty() &&
      node != places_->node) {
    Respond(request, StaysWhereItIs(node, kToEnd, EBUSY));
    return false;
  }
  if (request.has_move() || request.has_why()) {
    tenure_->OnAsked();
  }
  return tenure_->state() != Tenure::State::kParts;
}

bool Job::IsHomeToStay(const Deputy& deputy) const {
  return !deputy.Traced() && !deputy.Unsettled() &&
         deputy.Place() == places_->node;
}

// One whose parent has ended is below somebody else: it is of the job until it
// is home. What they start by ssirun is of a job of its own.
std::vector<pid_t> Job::AdoptedMembers() const {
  std::set<pid_t> heads;
  if (options_.adopted->Lives()) {
    heads.insert(options_.adopted->pid());
  }
  for (const auto& [pid, deputy] : deputies_) {
    if (!IsHomeToStay(*deputy)) {
      heads.insert(pid);
    }
  }
  return WithDescendants({heads.begin(), heads.end()}, [&heads](pid_t pid) {
    return heads.contains(pid) || IsOurs(pid);
  });
}

void Job::BringAllHome() {
  for (auto& [pid, deputy] : deputies_) {
    if (deputy->Unsettled()) {
      continue;
    }
    if (deputy->Place() != places_->node) {
      deputy->Move(places_->node, kToEnd, [](const Deputy::MoveResult&) {});
    } else {
      std::map<HostPid, WaitLeft> longer_now;
      deputy->LetGoOfWaits(longer_now);
    }
  }
}

void Job::Part() {
  constexpr std::chrono::seconds kAnswerLimit{1};
  if (!options_.adopted || !link_) {
    loop_.stop();
    return;
  }
  wire::Request request;
  auto& parting = *request.mutable_parting();
  for (const auto& [pid, deputy] : deputies_) {
    if (!deputy->history().lines().empty()) {
      auto& past = *parting.add_processes();
      *past.mutable_process() = StatusOf(pid);
      Describe(pid, *past.mutable_process()->mutable_stats());
      AddHistory(deputy->history(), past);
    }
  }
  link_->Ask(std::move(request), [this](const auto&) { loop_.stop(); });
  After(loop_, kAnswerLimit, [this] { loop_.stop(); });
}

}  // namespace ssi
