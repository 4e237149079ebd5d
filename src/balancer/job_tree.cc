#include "balancer/job_tree.h"

#include <algorithm>
#include <set>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Start times have a resolution of 10 ms. A process younger than this is
// assumed to be CPU-bound.
constexpr Nanos kMinTime = 20ms;
// After a longer gap between samples, the CPU time of the processes that exited
// during the gap is unknown.
constexpr Nanos kMaxSampleGap = 1s;
// How long to wait for the exit report of a process that has run remotely.
constexpr Nanos kExitReportTimeout = 5s;

double Part(Nanos time, Nanos of) {
  return InSeconds(time) / InSeconds(of);
}

}  // namespace

void JobTree::Update(const ProcessSample& seen, Nanos now) {
  auto [found, is_new] = members_.try_emplace(seen.pid);
  Member& member = found->second;
  member.parent = seen.parent;
  if (auto parent = members_.find(seen.parent); parent != members_.end()) {
    parent->second.has_children = true;
  }
  if (!member.where.empty() || member.ended) {
    return;  // the stand-in is idle
  }
  if (seen.exec != 0 && seen.exec != member.exec) {
    member.exec = seen.exec;
    member.program = seen.program;
    member.before = member.used;
    member.has_children = false;
  }
  Nanos passed = is_new ? seen.age : now - member.at;
  if (passed < kMinTime) {
    if (!is_new) {
      return;
    }
    member.cpu = member.work = 1;
  } else {
    member.cpu = Part(std::max(Nanos(0), seen.used - member.used), passed);
    member.work =
        std::max(seen.runs ? 1.0 : 0.0,
                 Part(std::max(Nanos(0), seen.busy - member.busy), passed));
  }
  member.used = seen.used;
  member.busy = seen.busy;
  member.at = now;
}

bool JobTree::End(Member& member, Nanos now) {
  if (member.was_away && !member.ended) {
    member.gone = member.gone == Nanos(0) ? now : member.gone;
    return now - member.gone > kExitReportTimeout;
  }
  Nanos passed = now - member.at;
  if (!member.program.empty() && !member.ended && passed < kMaxSampleGap) {
    // On average it ran for half of the interval. But a process sampled just
    // after its start was, on average, halfway through its life.
    const double more =
        std::min(member.cpu * InSeconds(passed) / 2, InSeconds(member.Used()));
    programs_.Add(member.program, {.used = member.Used() + InNanos(more),
                                   .had_children = member.has_children});
  }
  return true;
}

void JobTree::Look(const std::vector<ProcessSample>& seen, Nanos now) {
  std::set<std::int32_t> there;
  has_pending_exec_ = false;
  for (const ProcessSample& one : seen) {
    there.insert(one.pid);
    Update(one, now);
    has_pending_exec_ = has_pending_exec_ || members_[one.pid].program.empty();
  }
  for (auto at = members_.begin(); at != members_.end();) {
    bool over = !there.contains(at->first) && End(at->second, now);
    at = over ? members_.erase(at) : std::next(at);
  }
}

void JobTree::Place(std::int32_t pid, const std::string& node, double work) {
  auto found = members_.find(pid);
  if (found == members_.end()) {
    return;
  }
  Member& member = found->second;
  member.where = node;
  member.was_away = member.was_away || !node.empty();
  if (!node.empty()) {
    member.work = work;
  }
}

void JobTree::OnEnded(std::int32_t pid, ProgramStats::Run run) {
  auto found = members_.find(pid);
  if (found == members_.end()) {
    return;
  }
  Member& member = found->second;
  run.used -= std::min(run.used, member.before);
  run.had_children = member.has_children;
  if (!member.program.empty()) {
    programs_.Add(member.program, run);
  }
  member.ended = true;
}

void JobTree::OnAttempt(std::int32_t pid, bool left) {
  const Member* member = Find(pid);
  if (member != nullptr && !member->program.empty()) {
    programs_.AddAttempt(member->program, left);
  }
}

const JobTree::Member* JobTree::Find(std::int32_t pid) const {
  auto found = members_.find(pid);
  return found == members_.end() ? nullptr : &found->second;
}

bool JobTree::HasChildren(const Member& member) const {
  return member.has_children || programs_.HasChildren(member.program);
}

std::vector<std::int32_t> JobTree::PlacementCandidates() const {
  std::vector<std::int32_t> pids;
  for (const auto& [pid, member] : members_) {
    if (!member.program.empty() && !member.was_away && !member.ended &&
        members_.contains(member.parent) && !HasChildren(member) &&
        programs_.MayLeave(member.program)) {
      pids.push_back(pid);
    }
  }
  return pids;
}

std::map<std::string, double> JobTree::Work() const {
  std::map<std::string, double> work;
  for (const auto& [pid, member] : members_) {
    if (!member.ended && member.gone == Nanos(0)) {
      work[member.where] += member.work;
    }
  }
  return work;
}

}  // namespace ssi::balancer
