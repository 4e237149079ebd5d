#include "job/placement/placer.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "deputy/stand_in/movable.h"
#include "job/placement/process_tracker.h"
#include "process/memory/vmas.h"
#include "process/procfs/program.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "proto/states.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using balancer::QueuedTask;

// A job that has fitted on home for this long is no longer traced.
constexpr Nanos kCalmTime = 5s;
// A round looks at all tasks, so events are batched the more there are.
constexpr Nanos kRoundPausePerTask = 5us;

bool IsRunnable(pid_t pid) {
  const auto stat = StatFields::Read(HostPid{pid});
  return stat && stat->state() == 'R';
}

bool IsLongTask(pid_t pid) {
  const auto sample = SampleAtHome(HostPid{pid});
  return sample && sample->is_runnable &&
         sample->cpu >= balancer::PlacementQueue::kShortRun &&
         ChildrenOf(pid).empty();
}

}  // namespace

Placer::Placer(const Job& job, JobMembers& members,
               std::function<bool()> is_job_held)
    : job_(job),
      members_(members),
      is_job_held_(std::move(is_job_held)),
      slots_(job, std::bind_front(&Placer::OnOffer, this)),
      timer_(job.loop) {
  members.set_observer({std::bind_front(&Placer::OnRetired, this),
                        std::bind_front(&Placer::Describe, this), [this] {
                          return tracker_ ? queue_.demand().waiting : 0;
                        }});
}

Placer::~Placer() = default;

// ---- on and off -------------------------------------------------------------

bool Placer::IsAllowed() const {
  const JobOptions& options = job_.options;
  return job_.link && !options.adopted && options.on.empty() &&
         !options.moves_whole && options.away_from.empty() &&
         options.bound != "io" && !is_job_held_();
}

unsigned Placer::CountRunnable() const {
  return static_cast<unsigned>(
      std::ranges::count_if(members_.All(), IsRunnable));
}

void Placer::OnStarted(bool is_login_node) {
  if (IsAllowed() && (is_login_node || job_.options.wide)) {
    queue_.SetOffer({.is_login_node = is_login_node});
    TurnOn();
  }
}

void Placer::OnHomeFull() {
  if (state_ == State::kOff && IsAllowed() && CountRunnable() > 1 &&
      (!queue_.RunsOnlyShortPrograms() ||
       std::ranges::any_of(members_.All(), IsLongTask))) {
    state_ = State::kAsking;
    slots_.Report({});
  }
}

void Placer::OnRecall() {
  balancer::SlotOffer offer = queue_.offer();
  offer.nodes.clear();
  queue_.SetOffer(std::move(offer));
}

void Placer::OnOffer(std::optional<balancer::SlotOffer> offer) {
  if (offer) {
    queue_.SetOffer(*offer);
  }
  if (state_ == State::kAsking) {
    state_ = State::kOff;
    if (offer && IsAllowed() &&
        (offer->is_login_node ||
         (!offer->nodes.empty() && CountRunnable() > offer->home_slots))) {
      TurnOn();
    }
  } else if (state_ == State::kOn) {
    offer ? TickAt(Nanos(0)) : TurnOff(State::kDetaching);
  }
}

void Placer::TurnOn() {
  spdlog::debug("placing new programs");
  if (SharedTracer::Current() == nullptr) {
    own_tracer_ = std::make_unique<CallTracer>(job_.loop);
  }
  tracer_ = &dynamic_cast<CallTracer&>(*SharedTracer::Current());
  state_ = State::kOn;
  last_needed_ = last_served_ = job_.clock.Monotonic();
  tracker_ = std::make_unique<ProcessTracker>(job_, members_, *tracer_, queue_,
                                              [this] { TickAt(Nanos(0)); });
  TickAt(Nanos(0));
}

void Placer::TurnOff(State next) {
  spdlog::debug("no longer placing new programs");
  state_ = next;
  to_send_.clear();
  tracker_.reset();
  TickAt(Nanos(0));
}

// A thread can be detached only in a stop.
bool Placer::FinishDetaching() {
  if (own_tracer_) {
    own_tracer_->ReleaseAll();
    own_tracer_->Poll();
  }
  if (own_tracer_ && own_tracer_->empty()) {
    own_tracer_.reset();
  }
  return !own_tracer_;
}

bool Placer::Withdraw() {
  if (state_ == State::kOn) {
    TurnOff(State::kWithdrawn);
  }
  return FinishDetaching();
}

void Placer::TickAt(Nanos time) {
  time = std::max(time, last_round_ + kRoundPausePerTask * queue_.size());
  if (!timer_.running() || time < due_) {
    due_ = time;
    timer_.Start(std::max(Nanos(0), time - job_.clock.Monotonic()),
                 [this] { Tick(); });
  }
}

void Placer::Tick() {
  last_round_ = job_.clock.Monotonic();
  if (state_ == State::kOff || state_ == State::kAsking) {
    return;
  }
  if (state_ == State::kDetaching && FinishDetaching()) {
    state_ = State::kOff;
  } else if (state_ == State::kDetaching || is_job_held_()) {
    TickAt(last_round_ + 10ms);
  } else if (state_ == State::kWithdrawn) {
    TurnOn();
  } else {
    Place();
  }
}

// ---- placing ----------------------------------------------------------------

void Placer::Place() {
  using Kind = balancer::PlacementOrder::Kind;
  tracker_->Update();
  const Nanos now = job_.clock.Monotonic();
  for (const balancer::PlacementOrder& order : queue_.Next(now)) {
    if (order.kind == Kind::kSend) {
      to_send_.insert(order.pid);
    } else if (order.kind == Kind::kRun || !KeepIfUnmovable(order.pid)) {
      tracker_->SetIntent(order.pid, order.kind == Kind::kHold
                                         ? TraceIntent::kHold
                                         : TraceIntent::kFollow);
    }
  }
  SendSome();

  const balancer::SlotDemand& demand = queue_.demand();
  slots_.Report(demand);
  ReportWaiting();
  if (demand.waiting > 0 || !demand.used.empty() ||
      (demand.used_at_home > queue_.offer().home_slots &&
       !queue_.offer().nodes.empty())) {
    last_needed_ = now;
  }
  if (queue_.offer().is_login_node || job_.options.wide ||
      (now - last_needed_ < kCalmTime && !queue_.RunsOnlyShortPrograms())) {
    TickAt(tracker_->NextTurn());
  } else {
    TurnOff(State::kDetaching);
  }
}

// Without a node, no failed migration would tell that it waits in vain.
bool Placer::KeepIfUnmovable(pid_t pid) {
  const QueuedTask* task = queue_.Find(pid);
  if (!queue_.offer().nodes.empty() || task == nullptr ||
      task->state != QueuedTask::State::kPaused) {
    return false;
  }
  const HostPid process{pid};
  const bool is_unmovable =
      WhyNotMovable(process, job_.context->baseline, /*traced_by_us=*/false) ||
      WhyMappingsForbid(ReadVmas(process).value_or(std::vector<Vma>()));
  if (queue_.Find(pid) == nullptr) {
    return true;  // the check has polled the tracer, which saw its exit
  }
  if (is_unmovable) {
    queue_.OnRunning(pid, QueuedTask::State::kResident, Nanos(0),
                     job_.clock.Monotonic());
  }
  return is_unmovable;
}

// A departing process needs a CPU at home to load its libraries and to be
// emptied.
void Placer::SendSome() {
  if (to_send_.empty()) {
    return;
  }
  const Nanos now = job_.clock.Monotonic();
  std::erase_if(sent_,
                [now](const auto& entry) { return now - entry.second > 50ms; });
  auto room = 2L * queue_.offer().home_slots -
              std::ranges::count_if(sent_, [](const auto& entry) {
                return IsRunnable(entry.first);
              });
  for (auto at = to_send_.begin(); at != to_send_.end() && room > 0;) {
    if (Send(*at)) {
      sent_[*at] = now;
      --room;
      at = to_send_.erase(at);
    } else {
      ++at;
    }
  }
  TickAt(now + 1ms);
}

bool Placer::Send(pid_t pid) {
  const QueuedTask* task = queue_.Find(pid);
  if (task == nullptr || task->state != QueuedTask::State::kDeparting) {
    return true;  // it has called exec or exit
  }
  const Nanos now = job_.clock.Monotonic();
  const bool is_held = tracer_->IsHeld(HostPid{pid});
  if (tracker_->IsTaken(pid) || (!is_held && now - task->since > 1s)) {
    queue_.OnRunning(pid, QueuedTask::State::kResident, Nanos(0), now);
    tracker_->SetIntent(pid, TraceIntent::kDetach);
    return true;
  }
  if (!is_held) {
    return false;
  }
  wire::ProcessLoad& load = members_.AskedOf(pid).load.emplace();
  load.set_has_slot(true);
  load.set_memory(task->memory);
  load.set_need(job_.options.memory);
  const bool is_at_exec = tracker_->IsAtExec(pid);
  const std::string reason = fmt::format(
      "placed at its {}: {} is {}", is_at_exec ? "exec" : "start", job_.node(),
      queue_.offer().is_login_node ? "a login node" : "full");
  tracer_->LendHeld(HostPid{pid}, kHomeOptions);
  members_.DeputyOf(pid).MoveHeld({task->node, reason}, is_at_exec,
                                  std::bind_front(&Placer::OnMoved, this, pid));
  return true;
}

void Placer::OnMoved(pid_t pid, const Deputy::MoveResult& result) {
  using Outcome = balancer::PlacementQueue::Outcome;
  const QueuedTask* task = queue_.Find(pid);
  if (task == nullptr || task->state != QueuedTask::State::kDeparting) {
    return;
  }
  queue_.OnSent(pid,
                result.outcome != migration::Outcome::kStayed ? Outcome::kMoved
                : result.refusal == wire::REFUSAL_OF_PROCESS
                    ? Outcome::kCannotMove
                    : Outcome::kNodeRefused,
                job_.clock.Monotonic());
  if (result.outcome == migration::Outcome::kStayed) {
    tracker_->SetIntent(pid, TraceIntent::kDetach);  // its other threads
  }
  TickAt(Nanos(0));
}

void Placer::OnRetired(const Deputy& deputy) {
  if (tracker_) {
    tracker_->OnRetired(deputy);
  }
}

// ---- for the user -----------------------------------------------------------

// A job that does nothing at all must say why.
void Placer::ReportWaiting() {
  const balancer::SlotDemand& demand = queue_.demand();
  const Nanos now = job_.clock.Monotonic();
  if (!queue_.offer().is_login_node || demand.waiting == 0 ||
      demand.wanted == 0 || !demand.used.empty()) {
    last_served_ = now;
  } else if (now - last_served_ > 2s &&
             !std::exchange(has_reported_waiting_, true)) {
    spdlog::warn(
        "waiting for a CPU on another node, since {} is a login node: {}. "
        "`ssirun --home` runs a command here",
        job_.node(), slots_.shortage());
  }
}

void Placer::Describe(pid_t pid, wire::ProcessStatus& status) const {
  const QueuedTask* task = queue_.Find(pid);
  if (task == nullptr) {
    return;
  }
  const Nanos age = job_.clock.Monotonic() - task->since;
  if (task->IsHeld()) {
    const bool needs_slot =
        task->state == QueuedTask::State::kPaused ||
        queue_.PlanOf(task->facts.program) >= balancer::Plan::kHomeFirst;
    PutState(status, ProcessState::kWaiting);
    status.set_last(fmt::format(
        "has waited {:.0f} s for a CPU: {}; `ssictl lock {}` runs it at home",
        InSeconds(age),
        needs_slot && !slots_.shortage().empty()
            ? slots_.shortage()
            : "programs start a few at a time",
        status.pid()));
  } else if (task->state == QueuedTask::State::kDeparting) {
    PutState(status, ProcessState::kMoving);
  }
  // While others wait, home is fuller than its load tells the balancer.
  status.set_placing(task->state == QueuedTask::State::kAway
                         ? queue_.demand().waiting > 0 && age < 10s
                         : task->state != QueuedTask::State::kResident &&
                               task->children == 0 &&
                               task->used <
                                   balancer::PlacementQueue::kLongestStartUp);
  const auto expected = queue_.stats().Expect(
      task->facts.program, task->used + InNanos(status.cpu_away()));
  if (expected.runs > 0) {
    wire::Expectation& expectation = *status.mutable_expectation();
    expectation.set_seconds(InSeconds(expected.left));
    expectation.set_runs(expected.runs);
    expectation.set_program(ShortProgram(task->facts.program));
  }
}

}  // namespace ssi
