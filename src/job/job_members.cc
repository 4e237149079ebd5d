#include "job/job_members.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/after.h"
#include "job/stats.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/time/cpu_time.h"
#include "process/time/total_cpu_time.h"
#include "proto/states.h"

namespace ssi {

std::vector<pid_t> JobMembers::All() const {
  if (job_.options.adopted) {
    return AdoptedMembers();
  }
  std::vector<pid_t> all = ChildrenOf(::getpid());
  for (std::size_t i = 0; i < all.size(); ++i) {
    StandInFacts* facts = FactsOf(all[i]);
    if (facts != nullptr && facts->is_childless) {
      continue;
    }
    const std::vector<pid_t> children = ChildrenOf(all[i]);
    all.insert(all.end(), children.begin(), children.end());
    if (facts != nullptr) {
      facts->is_childless = children.empty();
    }
  }
  return all;
}

JobMembers::StandInFacts* JobMembers::FactsOf(pid_t pid) const {
  const Deputy* deputy = Find(pid);
  if (deputy == nullptr || !deputy->Away()) {
    return nullptr;
  }
  StandInFacts& facts = stand_ins_[pid];
  if (facts.hops != deputy->history().hops()) {
    facts = {.hops = deputy->history().hops()};
  }
  return &facts;
}

bool JobMembers::IsAdoptedRoot(pid_t pid) const {
  const Deputy* deputy = Find(pid);
  return (deputy != nullptr && !IsSettledAtHome(*deputy)) ||
         (pid == job_.options.adopted->pid() && job_.options.adopted->Lives());
}

bool JobMembers::Has(pid_t pid) const {
  const bool is_adopted = job_.options.adopted.has_value();
  for (pid_t at = pid; at > 1 && IsProcess(HostPid{pid});) {
    const pid_t parent = ParentOf(HostPid{at});
    if (is_adopted ? IsAdoptedRoot(at) : parent == ::getpid()) {
      return true;
    }
    if (is_adopted && IsOurs(at)) {
      return false;
    }
    // The children of an ancestor that has just gone have a new parent.
    at = IsProcess(HostPid{at}) ? parent : pid;
  }
  return false;
}

// An orphan is reparented out of the adopted tree, but remains a member until
// it is back home. Processes started with ssirun form a separate job.
std::vector<pid_t> JobMembers::AdoptedMembers() const {
  std::set<pid_t> heads;
  if (job_.options.adopted->Lives()) {
    heads.insert(job_.options.adopted->pid());
  }
  for (const auto& [pid, deputy] : deputies_) {
    if (!IsSettledAtHome(*deputy)) {
      heads.insert(pid);
    }
  }
  return WithDescendants({heads.begin(), heads.end()}, [&heads](pid_t pid) {
    return heads.contains(pid) || IsOurs(pid);
  });
}

bool JobMembers::IsSettledAtHome(const Deputy& deputy) const {
  return !deputy.Traced() && !deputy.Unsettled() &&
         deputy.Place() == job_.node();
}

const Deputy* JobMembers::Find(pid_t pid) const {
  const auto found = deputies_.find(pid);
  return found == deputies_.end() ? nullptr : found->second.get();
}

Deputy& JobMembers::DeputyOf(pid_t pid) {
  auto& deputy = deputies_[pid];
  if (!deputy) {
    Deputy::Hooks hooks = hooks_of_(pid);
    hooks.moved = [this, pid](const Hop& hop) {
      if (job_.link) {
        job_.link->ReportMigration(job_.pids.ToNode(pid), CommandOf(pid),
                                   StatsOf(hop));
      }
    };
    hooks.bring_home = [this, pid](HostPid other, std::function<void()> then) {
      return BringHome(Raw(other), [this, pid, then = std::move(then)] {
        if (deputies_.contains(pid)) {
          then();
        }
      });
    };
    hooks.evicted = std::bind_front(&JobMembers::Evict, this, pid);
    hooks.born = [this, pid](HostPid child) -> Deputy& {
      stand_ins_.erase(pid);
      return DeputyOf(Raw(child));
    };
    hooks.forked_at_home = [this](HostPid child, const std::string& node) {
      Deputy& of_child = DeputyOf(Raw(child));
      if (!IsSteered(Raw(child)) && of_child.history().hops() == 0) {
        of_child.Assign({.node = node, .is_child = true});
      }
    };
    hooks.signalled = [this](HostPid sender, Task receiver) {
      OfferSentSignal(sender, receiver);
    };
    deputy = std::make_unique<Deputy>(*job_.context, HostPid{pid},
                                      CommandOf(pid), std::move(hooks));
    if (job_.options.stats_fd >= 0) {
      home_usage_[pid] = std::make_unique<HomeUsage>(
          job_.loop, HostPid{pid}, [this, pid] { OnEndedAtHome(pid); });
    }
  }
  return *deputy;
}

void JobMembers::OfferSentSignal(HostPid sender, Task receiver) {
  const pid_t target = Raw(receiver.process);
  if (target > 0) {
    if (deputies_.contains(target)) {
      DeputyOf(target).OfferSentSignal(sender, receiver.thread);
    }
    return;
  }
  for (const auto& [pid, deputy] : deputies_) {
    if (target == -1 || ::getpgid(pid) == -target) {
      deputy->OfferSentSignal(sender, receiver.thread);
    }
  }
}

bool JobMembers::BringHome(pid_t pid, std::function<void()> then, int tries) {
  auto found = deputies_.find(pid);
  if (found == deputies_.end()) {
    return false;
  }
  // A departing process counts as away only once its stand-in is empty.
  if (const Deputy& deputy = *found->second;
      !deputy.Away() && !deputy.InTransit() &&
      !(deputy.Moving() && deputy.Traced())) {
    return false;
  }
  auto look_again = [this, pid, then = std::move(then), tries] {
    constexpr int kMaxTries = 100;
    constexpr std::chrono::milliseconds kPause{20};
    After(job_.loop, tries == 0 ? Nanos(0) : kPause, [this, pid, then, tries] {
      if (tries >= kMaxTries || !BringHome(pid, then, tries + 1)) {
        then();
      }
    });
  };
  found->second->Move(
      job_.node(), "another process is accessing its memory",
      [look_again](const Deputy::MoveResult& /*result*/) { look_again(); });
  return true;
}

void JobMembers::Evict(pid_t pid, std::function<void()> send_home) {
  if (!job_.link || !deputies_.contains(pid)) {
    send_home();
    return;
  }
  Deputy& deputy = DeputyOf(pid);
  Eviction::Subject subject;
  subject.pid = job_.pids.ToNode(pid);
  subject.node = deputy.Where();
  subject.memory = deputy.MemoryAway();
  subject.presence = [&deputy, node = subject.node] {
    using enum Eviction::Presence;
    if (!deputy.Away() || deputy.Where() != node) {
      return kGone;
    }
    return deputy.Unsettled() ? kMigrating : kThere;
  };
  subject.move = [this, pid, &deputy](const std::string& node,
                                      const Eviction::OnTried& tried) {
    if (auto& load = asked_[pid].load) {
      load->set_memory(deputy.MemoryAway());
    }
    deputy.Move(node, Eviction::kReason,
                [tried](const Deputy::MoveResult& result) {
                  tried(result.outcome == migration::Outcome::kStayed);
                });
  };
  subject.send_home = std::move(send_home);
  evictions_.try_emplace(pid, job_.loop)
      .first->second.Request(*job_.link, std::move(subject));
}

void JobMembers::DescribeTo(wire::Enter& enter) {
  auto& load = asked_[enter.pid()].load;
  if (load) {
    *enter.mutable_load() = *load;
    // These apply only to the migration that the balancer has just requested.
    load->clear_memory();
    load->clear_work();
    load->clear_seconds();
    load->clear_has_slot();
  } else {
    enter.mutable_load()->set_need(job_.options.memory);
  }
  enter.set_has_checkpoints(!job_.options.checkpoints.directory.empty());
  enter.set_pid(job_.pids.ToNode(enter.pid()));
  enter.set_gives_pages(job_.context->read_cache);
}

// ---- exits ------------------------------------------------------------------

void JobMembers::OnEnded(pid_t pid) {
  steered_.erase(pid);
  if (deputies_.contains(pid)) {
    Retire(pid);
  } else if (pid == job_.main) {
    DescribeMain();
  }
}

// Polls for untraced processes that exited at home. Only their parents get
// SIGCHLD.
void JobMembers::RetireEnded() {
  std::vector<pid_t> ended;
  for (const auto& [pid, deputy] : deputies_) {
    if (pid != job_.main && !deputy->Traced() &&
        HasExited(LivingThread(HostPid{pid}))) {
      ended.push_back(pid);
    }
  }
  for (pid_t pid : ended) {
    Retire(pid);
  }
}

// With --stats, HomeUsage does report such an exit.
void JobMembers::OnEndedAtHome(pid_t pid) {
  auto found = deputies_.find(pid);
  if (pid != job_.main && found != deputies_.end() &&
      !found->second->Traced()) {
    Retire(pid);
  }
}

void JobMembers::Retire(pid_t pid) {
  steered_.erase(pid);
  asked_.erase(pid);
  evictions_.erase(pid);
  stand_ins_.erase(pid);
  auto found = deputies_.find(pid);
  found->second->OnEnded();
  // A zombie gets a new deputy each time it is queried (ssictl why).
  const bool was_away = !found->second->history().lines().empty() ||
                        !found->second->CpuByNode().empty();
  if (WantsStats() && (pid == job_.main || was_away)) {
    DescribeMember(*found->second, ended_.emplace_back());
  }
  observer_.retired(*found->second);
  ReportExit(*found->second);
  home_usage_.erase(pid);
  // Destroyed later: this may run inside one of its callbacks.
  retired_.push_back(std::move(found->second));
  deputies_.erase(found);
  job_.loop.Post([this] { retired_.clear(); });
}

void JobMembers::ReportExit(const Deputy& deputy) {
  if (!job_.link || deputy.history().hops() == 0) {
    return;
  }
  wire::ProcessEnded ended;
  ended.set_pid(job_.pids.ToNode(Raw(deputy.pid())));
  for (const auto& [node, used] : deputy.CpuByNode()) {
    ended.set_cpu_away(ended.cpu_away() + InSeconds(used.user + used.system));
  }
  CpuTime at_home = UsedAtHome(Raw(deputy.pid()));
  ended.set_cpu(ended.cpu_away() + InSeconds(at_home.user + at_home.system));
  for (const auto& [nr, count] : deputy.HomeCalls()) {
    ended.set_home_calls(ended.home_calls() + count);
  }
  job_.link->ReportExit(ended);
}

// ---- status and statistics --------------------------------------------------

wire::ProcessStatus JobMembers::LocalStatusOf(pid_t pid) const {
  const auto read = [this, pid] {
    wire::ProcessStatus status = StatusAtHome(pid, job_.node());
    status.set_pid(job_.pids.ToNode(pid));
    return status;
  };
  StandInFacts* facts = FactsOf(pid);
  if (facts == nullptr) {
    return read();
  }
  constexpr std::chrono::milliseconds kTick{10};
  const Nanos cpu = TotalCpuTimeOf(HostPid{pid}).value_or(Nanos(0));
  if (!facts->status || cpu - facts->cpu >= kTick) {
    facts->status = read();
    facts->cpu = cpu;
  }
  return *facts->status;
}

wire::ProcessStatus JobMembers::StatusOf(pid_t pid) const {
  wire::ProcessStatus status = LocalStatusOf(pid);
  status.set_job(job_.id);
  status.set_steered(steered_.contains(pid));
  status.set_adopted(job_.options.adopted.has_value());
  auto found = deputies_.find(pid);
  if (found != deputies_.end()) {
    const Deputy& deputy = *found->second;
    status.set_where(deputy.Where());
    PutState(status, deputy.Moving() ? ProcessState::kMoving
                     : deputy.Away() ? ProcessState::kAway
                                     : ProcessState::kHome);
    if (deputy.Away()) {
      status.set_memory(deputy.MemoryAway());
      status.set_busy_away(InSeconds(deputy.BusyAway()));
    }
    status.set_hops(deputy.history().hops());
    for (const auto& [nr, count] : deputy.HomeCalls()) {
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
    if (const std::string far = deputy.DescribeProgress(); !far.empty()) {
      status.set_last(far);
    }
  }
  observer_.describe(pid, status);
  return status;
}

void JobMembers::Describe(pid_t pid, wire::ProcessStats& stats) const {
  auto found = deputies_.find(pid);
  if (found != deputies_.end()) {
    DescribeMoved(*found->second, job_.node(), stats);
  } else {
    DescribeAtHome(pid, CommandOf(pid), job_.node(), stats);
  }
  stats.set_pid(job_.pids.ToNode(pid));
}

CpuTime JobMembers::UsedAtHome(pid_t pid) {
  auto found = home_usage_.find(pid);
  return found != home_usage_.end()
             ? found->second->Used()
             : CpuTimeOf(HostPid{pid}).value_or(CpuTime{});
}

void JobMembers::DescribeMember(const Deputy& deputy,
                                wire::ProcessStats& stats) {
  DescribeMoved(deputy, job_.node(), UsedAtHome(Raw(deputy.pid())), stats);
  stats.set_pid(job_.pids.ToNode(Raw(deputy.pid())));
}

void JobMembers::DescribeMain() {
  if (!WantsStats()) {
    return;
  }
  auto& stats = ended_.emplace_back();
  DescribeAtHome(job_.main, Joined(job_.options.command), job_.node(), stats);
  stats.set_pid(job_.pids.ToNode(job_.main));
}

void JobMembers::DescribeAll(wire::JobStats& stats) {
  for (const auto& process : ended_) {
    *stats.add_processes() = process;
  }
  for (const auto& [pid, deputy] : deputies_) {
    DescribeMember(*deputy, *stats.add_processes());
  }
}

}  // namespace ssi
