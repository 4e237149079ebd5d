#include "balancer/placement_queue.h"

#include <algorithm>
#include <utility>

#include "balancer/placement_round.h"

namespace ssi::balancer {

using namespace std::chrono_literals;

const QueuedTask* PlacementQueue::Find(std::int32_t pid) const {
  const auto found = tasks_.find(pid);
  return found == tasks_.end() ? nullptr : &found->second;
}

// With n tasks for each of home's CPUs, one that waits n - 1 seconds for each
// second of work loses nothing.
Terms PlacementQueue::terms() const {
  double tasks = demand_.used_at_home + demand_.waiting;
  for (const auto& [node, used] : demand_.used) {
    tasks += used;
  }
  return {offer_.link, std::clamp((tasks / offer_.home_slots - 1) / 2,
                                  offer_.is_login_node ? 2 : 0.25, 10.0)};
}

void PlacementQueue::Begin(std::int32_t pid, std::int32_t parent,
                           ProgramFacts facts, const HomeSample& first,
                           State state, Nanos now) {
  auto [entry, is_new] = tasks_.try_emplace(pid);
  QueuedTask& task = entry->second;
  if (is_new) {
    task.pid = pid;
    task.number = ++arrivals_;
    if (const auto found = tasks_.find(parent); found != tasks_.end()) {
      task.parent = parent;
      ++found->second.children;
      found->second.meter.OnFork();
    }
  } else {
    stats_.Add(task.facts.program,
               {.used = std::max(task.used, task.meter.UsedAt(first.cpu))});
  }
  task.facts = std::move(facts);
  task.meter = StartUpMeter(first);
  task.used = task.computing_from = {};
  task.memory = first.memory;
  task.sampled = now;
  task.busy_samples = 1;
  task.Enter(state, now);
}

void PlacementQueue::OnSample(std::int32_t pid, const HomeSample& sample,
                              Nanos now) {
  QueuedTask& task = tasks_.at(pid);
  const Nanos used = task.meter.UsedAt(sample.cpu);
  const bool is_busy =
      sample.is_runnable ||
      3 * (used - task.used) > std::max<Nanos>(now - task.sampled, 10ms);
  task.busy_samples = is_busy ? task.busy_samples + 1 : 0;
  if (is_busy && task.children == 0 && used >= kShortRun) {
    short_runs_ = 0;
  }
  task.used = used;
  task.sampled = now;
  task.memory = sample.memory;
  if (task.state != State::kStarting && task.state != State::kComputing) {
    return;
  }
  const auto start_up = task.meter.Add(sample, terms());
  if (!is_busy || task.children > 0 ||
      (offer_.is_login_node && !task.meter.is_quiet())) {
    task.state = State::kStarting;
  } else if (start_up) {
    stats_.AddMemory(task.facts.program, task.memory);
    if (task.state == State::kStarting) {
      if (std::exchange(task.computing_from, used) == Nanos(0)) {
        stats_.SetStartUp(task.facts.program, *start_up);
      }
      task.Enter(State::kComputing, now);
    }
  }
  if (used >= kLongestStartUp && !offer_.is_login_node) {
    task.Enter(State::kResident, now);
  }
}

void PlacementQueue::OnRunning(std::int32_t pid, State state, Nanos grace,
                               Nanos now) {
  QueuedTask& task = tasks_.at(pid);
  task.Enter(state, now);
  task.protected_until = now + grace;
  task.busy_samples = 1;
}

void PlacementQueue::OnSent(std::int32_t pid, Outcome outcome, Nanos now) {
  QueuedTask& task = tasks_.at(pid);
  switch (outcome) {
    case Outcome::kMoved:
      stats_.AddAttempt(task.facts.program, true);
      task.Enter(State::kAway, now);
      task.last_busy_away = now;
      break;
    case Outcome::kNodeRefused:
      avoided_until_[task.node] = now + 3s;
      // A process that no node accepts must still make progress.
      OnRunning(pid, ++task.refusals < 3 ? State::kStarting : State::kResident,
                Nanos(0), now);
      break;
    case Outcome::kCannotMove:
      stats_.AddAttempt(task.facts.program, false);
      OnRunning(pid, State::kResident, Nanos(0), now);
      break;
  }
}

void PlacementQueue::OnRemote(std::int32_t pid, const std::string& node,
                              Nanos used, std::uint64_t memory, Nanos now) {
  QueuedTask& task = tasks_.at(pid);
  // Nodes report about once a second.
  if (task.state != State::kAway || used - task.used_away > 100ms) {
    task.last_busy_away = now;
  }
  if (task.state != State::kAway) {
    task.Enter(State::kAway, now);
  }
  task.node = node;
  task.used_away = used;
  stats_.AddMemory(task.facts.program, memory);
}

void PlacementQueue::OnCalls(std::int32_t pid, std::uint64_t calls, Nanos now) {
  QueuedTask& task = tasks_.at(pid);
  task.calls = std::max(task.calls, calls);
  const bool is_starting =
      task.state == State::kAway && task.computing_from == Nanos(0) &&
      task.used < kLongestStartUp &&
      now - task.since <
          1s + offer_.link.call * static_cast<std::int64_t>(calls);
  if (is_starting) {
    task.start_up_calls = calls;
    stats_.AddStartUpCalls(task.facts.program, calls);
  }
}

void PlacementQueue::OnExit(std::int32_t pid, Nanos cpu, Nanos now) {
  const QueuedTask& task = tasks_.at(pid);
  ProgramStats::Run run{.used = std::max(task.used, task.meter.UsedAt(cpu)),
                        .away = task.used_away,
                        .calls = task.calls - task.start_up_calls};
  if (task.state == State::kAway) {
    // What counts is how long it needs a slot, apart from waiting for the link.
    const Nanos stay = now - task.since;
    run.away = std::max(
        {run.away, stay / 20,
         stay - offer_.link.call * static_cast<std::int64_t>(task.calls)});
    longest_run_ = std::max(longest_run_, stay);
  }
  run.used += run.away;
  short_runs_ = run.used < kShortRun ? short_runs_ + 1 : 0;
  if (!task.IsHeld()) {
    stats_.Add(task.facts.program, run);
  }
  Forget(pid);
}

void PlacementQueue::Forget(std::int32_t pid) {
  const auto task = tasks_.extract(pid);
  const auto parent = task ? tasks_.find(task.mapped().parent) : tasks_.end();
  if (parent != tasks_.end() && parent->second.children > 0) {
    --parent->second.children;
  }
}

std::vector<PlacementOrder> PlacementQueue::Next(Nanos now) {
  return PlacementRound(*this, now).Run();
}

}  // namespace ssi::balancer
