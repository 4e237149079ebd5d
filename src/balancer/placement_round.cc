#include "balancer/placement_round.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Start-ups at once on a login node, however large it is.
constexpr int kLoginStarters = 4;
// CPU time after which a program that is alone leaves a login node, or else
// waits.
constexpr Nanos kLoginLeaveTime = 250ms;
constexpr Nanos kLoginWaitTime = 1s;
// So many guests need one of home's CPUs for their calls.
constexpr unsigned kGuestsPerHomeCpu = 16;
// Most start-ups are over by then.
constexpr Nanos kFreshTime = 100ms;
// Nodes have reported on a guest after this time.
constexpr Nanos kReportTime = 2500ms;
// How long the queue may stand still while all tasks compute, or spin.
constexpr Nanos kMinPatience = 10s;
constexpr Nanos kMaxPatience = 10min;

}  // namespace

PlacementRound::PlacementRound(PlacementQueue& queue, Nanos now)
    : queue_(queue), offer_(queue.offer_), now_(now), terms_(queue.terms()) {
  std::erase_if(queue.avoided_until_,
                [now](const auto& entry) { return entry.second <= now; });
  for (const SlotOffer::Node& node : offer_.nodes) {
    if (!queue.avoided_until_.contains(node.name)) {
      targets_.push_back({&node});
    }
  }
  for (auto& [pid, task] : queue.tasks_) {
    Count(task);
  }
}

std::vector<PlacementOrder> PlacementRound::Run() {
  std::ranges::sort(running_, std::greater(), &QueuedTask::number);
  for (QueuedTask* task : running_) {
    Restrain(*task);
  }
  std::ranges::sort(held_, {}, &QueuedTask::number);
  DetectStall();
  for (QueuedTask* task : held_) {
    if (Admit(*task)) {
      queue_.stalls_ = task == held_.front() ? 0 : queue_.stalls_;
    } else if (queue_.overcommit_ > 0 && Force(*task)) {
      --queue_.overcommit_;
    } else if (!HasRunningPeer(*task) || !Force(*task)) {
      ++demand_.waiting;
      demand_.wanted += PlanOf(*task) >= Plan::kHomeFirst ? 1U : 0U;
    }
  }
  demand_.wanted += static_cast<unsigned>(
      std::max(0, home_.future_guests - std::max(0, HomeRoom())));
  demand_.used_at_home = static_cast<unsigned>(home_.busy);
  queue_.demand_ = std::move(demand_);
  return std::move(orders_);
}

// ---- counting ---------------------------------------------------------------

void PlacementRound::Count(QueuedTask& task) {
  if (task.IsHeld()) {
    held_.push_back(&task);
  } else {
    CountPipes(task);
  }
  if (task.HasSlot()) {
    CountRemote(task);
  } else if (task.IsBusyAtHome()) {
    running_.push_back(&task);
  }
  CountAtHome(task, 1);
}

void PlacementRound::CountRemote(const QueuedTask& task) {
  ++demand_.used[task.node];
  ++away_.all;
  const bool is_recent =
      task.state == State::kDeparting || now_ - task.since < kReportTime;
  const Nanos idle = is_recent ? Nanos(0) : now_ - task.last_busy_away;
  // A departure can be stuck in a library's constructor, or on a silent node.
  away_.departing +=
      task.state == State::kDeparting && now_ - task.since < kMinPatience ? 1U
                                                                          : 0U;
  away_.idle += idle >= kReportTime ? 1U : 0U;
  const auto target = std::ranges::find_if(
      targets_,
      [&task](const Target& one) { return one.node->name == task.node; });
  if (target != targets_.end()) {
    target->used +=
        idle < std::max(kMinPatience, 2 * queue_.longest_run_) ? 1U : 0U;
    target->recent += is_recent ? 1U : 0U;
  }
}

void PlacementRound::CountAtHome(const QueuedTask& task, int change) {
  if (task.state == State::kPaused ||
      (task.state == State::kDeparting && task.used > Nanos(0))) {
    home_.loaded += change;
    home_.by_file[task.facts.file] += change;
  }
  if (!task.IsBusyAtHome()) {
    return;
  }
  home_.busy += change;
  if (IsStarter(task)) {
    home_.starters += change;
    home_.fresh_starters += now_ - task.since < kFreshTime ? change : 0;
    home_.future_guests +=
        task.state == State::kStarting && PlanOf(task) >= Plan::kHomeFirst
            ? change
            : 0;
    home_.by_file[task.facts.file] += change;
  } else if (task.state != State::kStarting && task.children == 0) {
    home_.computing += change;
  }
}

void PlacementRound::CountPipes(const QueuedTask& task) {
  if (task.children == 0 && !task.facts.input.empty()) {
    ++inputs_[task.facts.input];
  }
  if (task.children == 0 && !task.facts.output.empty()) {
    ++outputs_[task.facts.output];
  }
}

bool PlacementRound::IsStarter(const QueuedTask& task) const {
  return task.children == 0 && task.used < PlacementQueue::kLongestStartUp &&
         (task.state == State::kStarting ||
          (task.state == State::kComputing && offer_.is_login_node));
}

// A pipe with many writers, as in `xargs -P8 ... | sort`, needs only one of
// them to run.
bool PlacementRound::HasRunningPeer(const QueuedTask& task) const {
  const auto users = [](const Pipes& pipes, std::string_view pipe) {
    const auto found = pipes.find(pipe);
    return found == pipes.end() ? 0 : found->second;
  };
  const int itself = task.IsHeld() ? 0 : 1;
  const ProgramFacts& facts = task.facts;
  return (users(outputs_, facts.input) > 0 &&
          users(inputs_, facts.input) == itself) ||
         (users(inputs_, facts.output) > 0 &&
          users(outputs_, facts.output) == itself);
}

int PlacementRound::StarterLimit() const {
  const auto slots = static_cast<int>(offer_.home_slots);
  return offer_.is_login_node ? std::min(slots, kLoginStarters) : slots;
}

// Negative if more tasks compute at home than should.
int PlacementRound::HomeRoom() const {
  return offer_.is_login_node
             ? 0
             : static_cast<int>(offer_.home_slots) - home_.computing -
                   (away_.all >= kGuestsPerHomeCpu ? 1 : 0);
}

int PlacementRound::FreeSlots() const {
  unsigned free = 0;
  for (const Target& target : targets_) {
    free += target.node->slots - std::min(target.node->slots, target.used);
  }
  return static_cast<int>(free);
}

bool PlacementRound::IsWorthSending(const QueuedTask& task) const {
  return balancer::IsWorthSending(queue_.stats_, task.facts.program, task.used,
                                  task.memory, terms_);
}

Plan PlacementRound::PlanOf(const QueuedTask& task) {
  if (task.state == State::kPaused) {
    return Plan::kAway;
  }
  const auto [plan, is_new] = plans_.try_emplace(task.facts.program);
  if (is_new) {
    plan->second = PlanFor(queue_.stats_, task.facts.program, terms_);
  }
  // A forked worker takes its parent's memory along.
  return plan->second == Plan::kAway && task.memory > 0 && !IsWorthSending(task)
             ? Plan::kHome
             : plan->second;
}

PlacementRound::Target* PlacementRound::Pick(const QueuedTask& task,
                                             bool overcommits) {
  const std::uint64_t memory =
      std::max(task.memory, queue_.stats_.MemoryOf(task.facts.program));
  const auto load = [](const Target& target) {
    return (target.used + 1.0) / (target.node->slots + 0.5);
  };
  Target* best = nullptr;
  for (Target& target : targets_) {
    if ((overcommits || target.used < target.node->slots) &&
        memory * (target.recent + 1) <= target.node->memory_free &&
        (best == nullptr || load(target) < load(*best))) {
      best = &target;
    }
  }
  return best;
}

// ---- decisions --------------------------------------------------------------

// Holds a running task for which home has no room.
void PlacementRound::Restrain(QueuedTask& task) {
  if (task.children > 0 || task.state == State::kResident) {
    return;
  }
  const bool may_wait = now_ >= task.protected_until && !HasRunningPeer(task);
  const bool is_crowded = home_.busy > 2 * StarterLimit();
  if (task.state == State::kStarting) {
    if (may_wait && is_crowded && IsStarter(task) && task.busy_samples > 1 &&
        home_.starters > StarterLimit() && home_.by_file[task.facts.file] > 1 &&
        PlanOf(task) != Plan::kTrivial) {
      Hold(task, State::kWaiting);
    }
    return;
  }
  // The short bursts of an interactive program do not add up.
  const Nanos computed = task.used - task.computing_from;
  const bool has_rivals = !held_.empty() || is_crowded;
  const bool must_leave = offer_.is_login_node ? has_rivals || away_.all > 0 ||
                                                     computed >= kLoginLeaveTime
                                               : HomeRoom() < 0;
  if (!must_leave || !IsWorthSending(task)) {
    return;
  }
  Target* target = Pick(task, /*overcommits=*/false);
  if (target != nullptr && away_.departing < kMovesAtOnce) {
    Hold(task, State::kPaused);
    held_.pop_back();
    Send(task, *target);
  } else if (may_wait &&
             ((has_rivals && !targets_.empty()) ||
              (offer_.is_login_node && computed >= kLoginWaitTime))) {
    Hold(task, State::kPaused);
  } else {
    ++demand_.wanted;
  }
}

// Tasks that sleep are probably waiting for those that are held. Tasks that
// spin may be.
void PlacementRound::DetectStall() {
  const std::uint64_t head = held_.empty() ? 0 : held_.front()->number;
  if (std::exchange(queue_.head_, head) != head) {
    queue_.head_since_ = now_;
  }
  if (held_.empty()) {
    queue_.stalls_ = queue_.overcommit_ = 0;
    return;
  }
  unsigned slots = 0;
  for (const Target& target : targets_) {
    slots += target.node->slots;
  }
  const bool has_idle_slots =
      away_.idle > 0 && away_.all - away_.idle < std::max(slots, 1U);
  const bool waits_for_workers = offer_.is_login_node && away_.all == 0 &&
                                 PlanOf(*held_.front()) >= Plan::kHomeFirst;
  const Nanos patience =
      has_idle_slots ? kReportTime
      : waits_for_workers
          ? Nanos(1min)
          : std::clamp(2 * queue_.longest_run_, kMinPatience, kMaxPatience);
  if (now_ - queue_.head_since_ >= patience) {
    queue_.head_since_ = now_;
    queue_.stalls_ += waits_for_workers ? 0U : 1U;
    queue_.overcommit_ =
        std::max({1U, queue_.stalls_, has_idle_slots ? away_.idle : 0});
  }
}

bool PlacementRound::Admit(QueuedTask& task) {
  const Plan plan = PlanOf(task);
  if (plan == Plan::kAway && HomeRoom() > 0 && FitsAtHome(task)) {
    RunAtHome(task, State::kComputing);
    return true;
  }
  // While a login node has no workers, it runs what ends before it would be
  // paused.
  const bool is_alone = offer_.is_login_node && offer_.nodes.empty() &&
                        task.state == State::kWaiting;
  // This run of `sort` may be a tiny one, for which a script is waiting.
  const bool gets_trial = held_.size() == 1 && task.state == State::kWaiting &&
                          now_ - task.since > 5 * kFreshTime;
  if (plan == Plan::kAway && !is_alone && (!gets_trial || FreeSlots() > 0)) {
    Target* target = away_.departing < kMovesAtOnce
                         ? Pick(task, /*overcommits=*/false)
                         : nullptr;
    if (target != nullptr) {
      Send(task, *target);
    }
    return target != nullptr;
  }
  const bool has_prospect = plan != Plan::kHomeFirst || is_alone ||
                            gets_trial ||
                            FreeSlots() + HomeRoom() > home_.future_guests;
  if (plan == Plan::kTrivial || (has_prospect && MayStartAtHome(task))) {
    RunAtHome(task, State::kStarting);
    return true;
  }
  return false;
}

bool PlacementRound::FitsAtHome(const QueuedTask& task) const {
  return home_.starters + home_.loaded + home_.computing == 0 ||
         queue_.stats_.MemoryOf(task.facts.program) *
                 static_cast<unsigned>(home_.starters + 2) <=
             offer_.home_memory_free;
}

bool PlacementRound::MayStartAtHome(const QueuedTask& task) const {
  const auto same = home_.by_file.find(task.facts.file);
  const int alike = same == home_.by_file.end() ? 0 : same->second;
  // A shell's `mv` does not queue behind long start-ups of another program.
  if (alike == 0) {
    return home_.fresh_starters < StarterLimit();
  }
  // Nothing is known yet about its memory. But a short script need not wait for
  // paused ones.
  if (!queue_.stats_.StartUpOf(task.facts.program)) {
    return home_.starters < (offer_.is_login_node ? std::min(2, StarterLimit())
                                                  : StarterLimit()) &&
           alike < 2 * StarterLimit() + 4;
  }
  return home_.starters < StarterLimit() && alike < 2 * StarterLimit() + 2 &&
         FitsAtHome(task);
}

// Lets a task go on without a slot, where it does the least harm.
bool PlacementRound::Force(QueuedTask& task) {
  const Plan plan = PlanOf(task);
  if (plan >= Plan::kHomeFirst && offer_.is_login_node &&
      offer_.nodes.empty()) {
    return false;
  }
  if (Target* target =
          plan == Plan::kAway ? Pick(task, /*overcommits=*/true) : nullptr) {
    if (away_.departing < kMovesAtOnce) {
      Send(task, *target);
    }
    return !task.IsHeld();
  }
  // Overcommitted memory may get a task killed, so that is the last resort.
  const bool may_free_memory =
      away_.all > away_.idle && now_ - task.since < kMaxPatience;
  if (may_free_memory && (plan == Plan::kAway || !FitsAtHome(task))) {
    return false;
  }
  RunAtHome(task, State::kStarting);
  task.protected_until = Nanos::max();
  return true;
}

// ---- orders -----------------------------------------------------------------

void PlacementRound::Hold(QueuedTask& task, State state) {
  CountAtHome(task, -1);
  task.Enter(state, now_);
  CountAtHome(task, 1);
  held_.push_back(&task);
  orders_.push_back({PlacementOrder::Kind::kHold, task.pid});
}

void PlacementRound::RunAtHome(QueuedTask& task, State state) {
  CountAtHome(task, -1);
  task.Enter(state, now_);
  task.busy_samples = 1;
  task.sampled = now_;
  CountAtHome(task, 1);
  CountPipes(task);
  orders_.push_back({PlacementOrder::Kind::kRun, task.pid});
}

void PlacementRound::Send(QueuedTask& task, Target& target) {
  CountAtHome(task, -1);
  task.Enter(State::kDeparting, now_);
  task.node = target.node->name;
  CountAtHome(task, 1);
  CountRemote(task);
  CountPipes(task);
  orders_.push_back({PlacementOrder::Kind::kSend, task.pid, task.node});
}

}  // namespace ssi::balancer
