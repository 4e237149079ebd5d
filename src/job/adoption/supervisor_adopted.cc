// HomeSupervisor: the parts for adopted processes (see idle_exit.h).
#include <signal.h>

#include <algorithm>
#include <cerrno>

#include "base/after.h"
#include "job/home_supervisor.h"
#include "job/stats.h"
#include "job/whole/open_host.h"

namespace ssi {

namespace {

constexpr const char* kToEnd = "its home supervisor is shutting down";

}  // namespace

Status HomeSupervisor::ArmIdleExit() {
  IdleExit::Hooks hooks;
  hooks.all_home = [this] {
    members_.RetireEnded();
    return std::ranges::all_of(members_.deputies(), [this](const auto& entry) {
      return members_.IsSettledAtHome(*entry.second);
    });
  };
  hooks.use = [this] {
    return !job_.options.adopted ? IdleExit::Use::kPermanent
           : job_.link && job_.link->registered() &&
                   job_.options.adopted->Lives()
               ? IdleExit::Use::kOnDemand
               : IdleExit::Use::kNone;
  };
  hooks.bring_home = [this] {
    BringAllHome();
  };
  // The kernel sends SIGHUP only to the session leader, a role that the new
  // shell would normally have.
  hooks.hung_up = [this] {
    if (job_.main > 0 && !job_.main_status) {
      ::kill(job_.main, SIGHUP);
    }
  };
  hooks.end = [this] {
    Part();
  };
  SSI_ASSIGN(idle_exit_,
             IdleExit::Begin(job_.loop, job_.clock, std::move(hooks)));
  return {};
}

// The daemon resends requests that an exiting supervisor leaves unanswered to
// its successor.
bool HomeSupervisor::AcceptWhileAdopted(const wire::Request& request) {
  const std::string& node = request.move().node();
  if (idle_exit_->state() == IdleExit::State::kDraining && !node.empty() &&
      node != job_.node()) {
    job_.Respond(request, MigrationRefusal(node, kToEnd, EBUSY));
    return false;
  }
  if (request.has_move() || request.has_why()) {
    idle_exit_->OnAsked();
  }
  return idle_exit_->state() != IdleExit::State::kExiting;
}

void HomeSupervisor::BringAllHome() {
  for (const auto& [pid, deputy] : members_.deputies()) {
    if (deputy->Unsettled()) {
      continue;
    }
    if (deputy->Place() != job_.node()) {
      deputy->Move(job_.node(), kToEnd, [](const Deputy::MoveResult&) {});
    } else {
      std::map<HostPid, WaitDeadline> longer_now;
      deputy->HandOverWaits(longer_now);
    }
  }
}

void HomeSupervisor::Part() {
  constexpr std::chrono::seconds kAnswerLimit{1};
  if (!job_.options.adopted || !job_.link) {
    job_.loop.stop();
    return;
  }
  wire::Request request;
  auto& parting = *request.mutable_parting();
  for (const auto& [pid, deputy] : members_.deputies()) {
    if (!deputy->history().lines().empty()) {
      auto& past = *parting.add_processes();
      *past.mutable_process() = members_.StatusOf(pid);
      members_.Describe(pid, *past.mutable_process()->mutable_stats());
      AddHistory(deputy->history(), past);
    }
  }
  job_.link->Ask(std::move(request), [this](const auto&) { job_.loop.stop(); });
  After(job_.loop, kAnswerLimit, [this] { job_.loop.stop(); });
}

}  // namespace ssi
