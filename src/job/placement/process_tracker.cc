#include "job/placement/process_tracker.h"

#include <algorithm>

#include "deputy/visit_children.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "process/time/cpu_time.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kFirstSample = 4ms;
constexpr Nanos kStartUpSamples = 15ms;
constexpr Nanos kIdleSamples = 100ms;
constexpr Nanos kRemoteUpdates = 250ms;
// Bounds the share of a CPU that idle and held processes cost.
constexpr Nanos kPausePerProcess = 1ms;
// A process stays traced this long after its exec, and longer after it had
// children.
constexpr Nanos kFollowNew = 2s;
constexpr Nanos kFollowParent = 1min;

balancer::ProgramFacts WorkerOf(const balancer::ProgramFacts& parent) {
  constexpr std::string_view kMark = " (forked)";
  return {parent.program.ends_with(kMark) ? parent.program
                                          : parent.program + std::string(kMark),
          parent.file};
}

Nanos TotalOf(const CpuTime& time) {
  return time.user + time.system;
}

std::uint64_t TotalHomeCalls(const Deputy& deputy) {
  std::uint64_t calls = 0;
  for (const auto& [nr, count] : deputy.HomeCalls()) {
    calls += count;
  }
  return calls;
}

}  // namespace

ProcessTracker::ProcessTracker(const Job& job, const JobMembers& members,
                               CallTracer& tracer,
                               balancer::PlacementQueue& queue,
                               std::function<void()> on_change)
    : job_(job),
      members_(members),
      tracer_(tracer),
      queue_(queue),
      on_change_(std::move(on_change)) {
  tracer_.set_process_observer(this);
  for (const pid_t pid : members_.All()) {
    AddTree(pid);
  }
}

ProcessTracker::~ProcessTracker() {
  tracer_.set_process_observer(nullptr);
  tracer_.ReleaseAll();
  for (const auto& [pid, entry] : entries_) {
    queue_.Forget(pid);
  }
}

// A parent is followed before its children are listed, so that none is missed.
void ProcessTracker::AddTree(pid_t root) {
  for (std::vector<pid_t> todo{root}; !todo.empty();) {
    const pid_t pid = todo.back();
    todo.pop_back();
    if (!entries_.contains(pid) && !HasExited(HostPid{pid})) {
      Add(pid);
      std::ranges::reverse_copy(ChildrenOf(pid), std::back_inserter(todo));
    }
  }
}

void ProcessTracker::Add(pid_t pid) {
  const HostPid process{pid};
  const pid_t parent = ParentOf(process);
  const auto* above = queue_.Find(parent);
  const bool is_exempt =
      (above != nullptr && entries_.at(parent).stage == Stage::kExempt) ||
      exemptions_.Covers(process);
  const bool is_worker = above != nullptr && RunsParentsProgram(process);
  const bool is_free = !is_exempt && !IsTaken(pid);
  queue_.Begin(pid, parent,
               is_worker ? WorkerOf(above->facts) : ProgramFactsOf(process), {},
               is_free ? State::kStarting : State::kResident, Now());
  entries_[pid] = {.stage = is_exempt   ? Stage::kExempt
                            : is_worker ? Stage::kForked
                                        : Stage::kRunning,
                   .followed_until = Now() + kFollowNew};
  if (is_free) {
    SetIntent(pid, TraceIntent::kFollow);
  }
  // An exec before the attach is not reported.
  if (is_free && exemptions_.Covers(process)) {
    entries_.at(pid).stage = Stage::kExempt;
    queue_.OnRunning(pid, State::kResident, Nanos(0), Now());
    SetIntent(pid, TraceIntent::kDetach);
  }
  Schedule(pid, Nanos(0));
}

void ProcessTracker::Remove(pid_t pid, Nanos cpu) {
  turns_.erase({entries_.at(pid).due, pid});
  entries_.erase(pid);
  queue_.OnExit(pid, cpu, Now());
  on_change_();
}

void ProcessTracker::Schedule(pid_t pid, Nanos delay) {
  Entry& entry = entries_.at(pid);
  turns_.erase({entry.due, pid});
  entry.due = Now() + (delay < kIdleSamples
                           ? delay
                           : delay + kPausePerProcess * std::ssize(turns_));
  turns_.emplace(entry.due, pid);
}

void ProcessTracker::SetIntent(pid_t pid, TraceIntent intent) {
  Entry& entry = entries_.at(pid);
  if (entry.stage == Stage::kAtExec && intent != TraceIntent::kHold) {
    entry.stage = Stage::kRunning;
    entry.followed_until = Now() + kFollowNew;
  }
  entry.intent = intent;
  tracer_.SetIntent(HostPid{pid}, intent);
  Schedule(pid, kFirstSample);
}

bool ProcessTracker::IsTaken(pid_t pid) const {
  const Deputy* deputy = members_.Find(pid);
  return members_.IsSteered(pid) ||
         (deputy != nullptr && !members_.IsSettledAtHome(*deputy));
}

// ---- events -----------------------------------------------------------------

TraceIntent ProcessTracker::OnFork(HostPid parent, HostPid child,
                                   bool is_vfork) {
  const pid_t pid = Raw(child);
  const auto* above = queue_.Find(Raw(parent));
  if (const auto known = entries_.find(pid); known != entries_.end()) {
    return known->second.intent;  // its parent's event came late
  }
  if (above == nullptr || entries_.at(above->pid).stage == Stage::kExempt) {
    return TraceIntent::kDetach;
  }
  entries_.at(above->pid).followed_until = Now() + kFollowParent;
  balancer::ProgramFacts facts = WorkerOf(above->facts);
  const bool waits = !is_vfork && !launchers_.contains(facts.file) &&
                     queue_.PlanOf(facts.program) == balancer::Plan::kAway;
  queue_.Begin(pid, Raw(parent), std::move(facts),
               {.memory = waits ? PrivateMemoryOf(child) : 0},
               waits ? State::kWaiting : State::kStarting, Now());
  const TraceIntent intent = waits ? TraceIntent::kHold : TraceIntent::kFollow;
  entries_[pid] = {Stage::kForked, intent, {}, Now() + kFollowNew};
  if (is_vfork) {
    queue_.OnRunning(pid, State::kResident, Nanos(0), Now());
  }
  Schedule(pid, kStartUpSamples);
  on_change_();
  return intent;
}

TraceIntent ProcessTracker::OnExec(HostPid process) {
  const pid_t pid = Raw(process);
  Entry& entry = entries_[pid];
  if (entry.stage == Stage::kForked) {
    launchers_.insert(queue_.Find(pid)->facts.file);
  }
  balancer::ProgramFacts facts = ProgramFactsOf(process);
  State state = State::kWaiting;
  if (exemptions_.Covers(process) || IsTaken(pid)) {
    state = State::kResident;
    entry = {Stage::kExempt, TraceIntent::kDetach, entry.due};
  } else if (queue_.PlanOf(facts.program) == balancer::Plan::kTrivial) {
    state = State::kStarting;
    entry = {Stage::kRunning, TraceIntent::kFollow, entry.due,
             Now() + kFollowNew};
  } else {
    entry = {Stage::kAtExec, TraceIntent::kHold, entry.due};
  }
  balancer::HomeSample first =
      SampleAtHome(process).value_or(balancer::HomeSample());
  first.memory = 0;
  queue_.Begin(pid, queue_.Find(pid) == nullptr ? ParentOf(process) : 0,
               std::move(facts), first, state, Now());
  Schedule(pid, state == State::kWaiting ? kIdleSamples : kFirstSample);
  on_change_();
  return entry.intent;
}

void ProcessTracker::OnExit(HostPid process) {
  if (entries_.contains(Raw(process))) {
    Remove(Raw(process), TotalOf(CpuTimeOf(process).value_or(CpuTime())));
  }
}

void ProcessTracker::OnRetired(const Deputy& deputy) {
  const pid_t pid = Raw(deputy.pid());
  if (!entries_.contains(pid)) {
    return;
  }
  queue_.OnCalls(pid, TotalHomeCalls(deputy), Now());
  Remove(pid, Nanos(0));
}

// ---- samples ----------------------------------------------------------------

void ProcessTracker::Update() {
  const Nanos now = Now();
  if (now >= remote_due_) {
    remote_due_ = now + kRemoteUpdates;
    UpdateRemote();
  }
  while (!turns_.empty() && turns_.begin()->first <= now) {
    const pid_t pid = turns_.extract(turns_.begin()).value().second;
    if (const auto* task = queue_.Find(pid); task->IsHeld()) {
      CheckHeld(pid);
    } else if (!task->HasSlot()) {
      Sample(pid);
    }
  }
}

Nanos ProcessTracker::NextTurn() const {
  return turns_.empty() ? remote_due_
                        : std::min(remote_due_, turns_.begin()->first);
}

void ProcessTracker::UpdateRemote() {
  for (const auto& [pid, deputy] : members_.deputies()) {
    AddTree(pid);  // forked on another node
    const auto* task = queue_.Find(pid);
    if (task == nullptr || task->state == State::kDeparting) {
      continue;
    }
    queue_.OnCalls(pid, TotalHomeCalls(*deputy), Now());
    const auto& machine = deputy->placement_machine();
    const bool is_departing =
        machine.state() == placement::Machine::State::kDeparting &&
        !task->IsHeld();
    if (deputy->Away() || is_departing) {
      queue_.OnRemote(pid, is_departing ? machine.target() : deputy->Where(),
                      std::max(deputy->BusyAway(), TotalOf(deputy->CpuAway())),
                      deputy->MemoryAway(), Now());
    } else if (task->state == State::kAway &&
               (members_.IsSettledAtHome(*deputy) || machine.IsKeptHome())) {
      // One that a worker has evicted waits for the next, but not one that came
      // for its calls.
      const Nanos waited =
          queue_.offer().link.call * static_cast<std::int64_t>(task->calls);
      const bool may_leave = queue_.offer().is_login_node &&
                             2 * waited < TotalOf(deputy->CpuAway()) &&
                             entries_.at(pid).stage != Stage::kExempt;
      queue_.OnRunning(pid, may_leave ? State::kStarting : State::kResident,
                       Nanos(0), Now());
      SetIntent(pid, TraceIntent::kDetach);
    }
  }
}

// A ptrace stop keeps all signals but SIGKILL pending, and nothing reports
// them.
void ProcessTracker::CheckHeld(pid_t pid) {
  const auto signals = ReadSignalQueues(HostPid{pid});
  const bool has_escaped =
      Now() - queue_.Find(pid)->since > 1s && !tracer_.IsHeld(HostPid{pid});
  if (IsTaken(pid) || !signals || has_escaped) {
    queue_.OnRunning(pid, State::kResident, Nanos(0), Now());
    SetIntent(pid, TraceIntent::kDetach);
  } else if (signals->AnyTerminating(~signals->blocked)) {
    // Shells block signals around a fork, and some programs use sigwait(3).
    queue_.OnRunning(pid, State::kStarting, 60s, Now());
    SetIntent(pid, TraceIntent::kFollow);
  } else if (signals->AnyNative()) {
    // A handler may have much to clean up.
    const Nanos grace = (signals->pending & signals->caught) == 0   ? 0s
                        : signals->AnyTerminating(signals->blocked) ? 60s
                                                                    : 1s;
    queue_.OnRunning(pid, State::kStarting, grace, Now());
    SetIntent(pid, TraceIntent::kFollow);
  } else {
    Schedule(pid, kIdleSamples);
  }
}

void ProcessTracker::Sample(pid_t pid) {
  const auto sample = SampleAtHome(HostPid{pid});
  if (!sample) {
    tracer_.SetIntent(HostPid{pid}, TraceIntent::kDetach);
    Remove(pid, Nanos(0));
    return;
  }
  const balancer::QueuedTask& task = *queue_.Find(pid);
  Entry& entry = entries_.at(pid);
  // An exemption ends with its program, such as a nested ssirun.
  if (entry.stage == Stage::kExempt &&
      ProcLink(HostPid{pid}, "exe") != task.facts.file &&
      !RunsParentsProgram(HostPid{pid}) && !exemptions_.Covers(HostPid{pid})) {
    Remove(pid, Nanos(0));
    AddTree(pid);
    return;
  }
  const bool is_taken = IsTaken(pid);
  const Nanos used_before = task.used;
  if (is_taken && task.state != State::kResident) {
    queue_.OnRunning(pid, State::kResident, Nanos(0), Now());
  }
  queue_.OnSample(pid, *sample, Now());

  const bool is_followed =
      entry.intent == TraceIntent::kFollow && tracer_.Holds(HostPid{pid});
  const bool has_run_untraced =
      !is_followed && task.used > used_before && entry.stage != Stage::kExempt;
  if (has_run_untraced && exemptions_.Covers(HostPid{pid})) {
    entry.stage = Stage::kExempt;  // by an exec
    queue_.OnRunning(pid, State::kResident, Nanos(0), Now());
  } else if (has_run_untraced && !ChildrenOf(pid).empty()) {
    entry.followed_until = Now() + kFollowParent;
    SetIntent(pid, is_taken ? TraceIntent::kDetach : TraceIntent::kFollow);
    std::ranges::for_each(ChildrenOf(pid),
                          [this](pid_t child) { AddTree(child); });
  } else if (is_followed && (is_taken || (task.children == 0 &&
                                          Now() >= entry.followed_until))) {
    SetIntent(pid, TraceIntent::kDetach);
  }
  const bool is_starting =
      task.state == State::kStarting && task.children == 0 &&
      task.busy_samples > 0 &&
      task.used < balancer::PlacementQueue::kLongestStartUp;
  Schedule(pid, is_starting ? kStartUpSamples : kIdleSamples);
}

}  // namespace ssi
