#include "node/balancing/balancing.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <spdlog/spdlog.h>

#include "balancer/decide_several.h"
#include "balancer/rater.h"
#include "base/clock.h"
#include "node/balancing/job_hints.h"
#include "node/balancing/slot_nodes.h"
#include "node/balancing/views.h"
#include "process/cpu/cpu_features.h"
#include "process/procfs/program.h"
#include "proto/states.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kTick = 250ms;
// Interval while a process has just started.
constexpr Nanos kNewProcessTick = 150ms;
// The same, if the node has also just become overloaded.
constexpr Nanos kOverloadTick = 30ms;
// Sampling uses at most a tenth of a CPU.
constexpr int kTickBudgetFactor = 10;
// Retry interval for bringing back a remote process that waits for home,
// regardless of the backoff.
constexpr Nanos kReturnRetryInterval = 1s;
// Several migrations hide each other's round trips. Once they fill the link for
// kLengthyTransfer, more would only prolong their downtimes.
constexpr std::size_t kMovesAtOnce = 8;
constexpr Nanos kLengthyTransfer = 100ms;
// Margin by which the load must exceed the CPU count, since loads are noisy.
constexpr double kOverloadMargin = 0.5;

bool AwaitsPlacement(const wire::ProcessStatus& process) {
  return process.placing() || GetState(process) == ProcessState::kWaiting;
}

}  // namespace

Balancing::Balancing(Loop& loop, const Clock& clock, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      hooks_(std::move(hooks)),
      tick_(loop),
      meter_(clock, hooks_.shared),
      link_meter_(clock, costs_, {hooks_.nodes, hooks_.send_ping}),
      random_(RandomId()),
      overload_(loop, clock, hooks_.home_cpus,
                {hooks_.has_jobs, hooks_.heads,
                 std::bind_front(&Balancing::TickAtOnce, this)}) {}

void Balancing::OnJob() {
  if (!tick_.running()) {
    return;
  }
  overload_.OnJob();
  if (overload_.IsOverloaded()) {  // the new job has yet to hear of it
    tick_.Start(std::max(Nanos(0), rested_at_ - clock_.Boot()),
                [this] { Tick(); });
  }
}

void Balancing::Start() {
  home_ = hooks_.nodes().nodes(0).info().name();
  tick_.Start(kTick, [this] { Tick(); });
}

void Balancing::TickAtOnce() {
  if (listing_ == Listing::kNone) {
    tick_.Start({}, [this] { Tick(); });
  } else {
    listing_ = Listing::kOutdated;
  }
}

void Balancing::Tick() {
  tick_.Start(kTick, [this] { Tick(); });
  if (listing_ != Listing::kNone) {
    return;
  }
  bool decides = hooks_.has_jobs();
  // A transfer would delay the pings. At rest they would keep connections open.
  if (moving_.empty() && !IsResting(loop_)) {
    link_meter_.Look(decides);
  }
  if (!decides) {
    promised_ = 0;
    own_work_.clear();
    unplaced_work_.clear();
    return;
  }
  overload_.Begin();
  wire::ProcessesRequest request;
  request.set_home_is_full(IsHomeFull());
  listing_ = Listing::kPending;
  Nanos begin = clock_.Boot();
  hooks_.processes(request, [this, begin](wire::Response response) {
    if (std::exchange(listing_, Listing::kNone) == Listing::kOutdated) {
      TickAtOnce();
      return;
    }
    bool soon = Look(std::move(*response.mutable_processes()));
    const Nanos next = !soon                           ? kTick
                       : overload_.IsNewlyOverloaded() ? kOverloadTick
                                                       : kNewProcessTick;
    const Nanos rest = kTickBudgetFactor * (clock_.Boot() - begin);
    rested_at_ = clock_.Boot() + rest;
    tick_.Start(std::max(next, rest), [this] { Tick(); });
  });
}

bool Balancing::IsHomeFull() const {
  const auto nodes = hooks_.nodes();
  const auto home = ViewOf(nodes.nodes(0), true, costs_);
  if (home.keeps || home.is_login) {
    return !home.keeps;
  }
  const double own = own_work_.contains(home_) ? own_work_.at(home_) : 0;
  const double room = std::clamp<double>(home.cpus - home.owner - home.guests,
                                         1, hooks_.home_cpus);
  return (overload_.IsOverloaded() || own >= room + kOverloadMargin) &&
         !NodesForSlots(nodes, {}, costs_).open.empty();
}

unsigned Balancing::CpusForPlacing() const {
  const double taken =
      unplaced_work_.contains(home_) ? unplaced_work_.at(home_) : 0;
  return static_cast<unsigned>(
      std::max(1L, std::lround(hooks_.home_cpus - taken)));
}

std::size_t Balancing::Random(std::size_t below) {
  return std::uniform_int_distribution<std::size_t>(0, below - 1)(random_);
}

std::vector<balancer::NodeView> Balancing::ViewNodes(
    const std::vector<balancer::ProcessView>& processes) {
  std::vector<balancer::NodeView> views;
  auto nodes = hooks_.nodes();
  const std::string& home_cpu = nodes.nodes(0).info().cpu_features();
  double oldest = OldestAge(nodes);
  for (const auto& node : nodes.nodes()) {
    auto is_there = [&node](const balancer::ProcessView& process) {
      return process.where == node.info().name();
    };
    if (node.age() <= oldest || std::ranges::any_of(processes, is_there)) {
      views.push_back(ViewFromHome(node, nodes.nodes(0), costs_));
      views.back().has_extra_cpu_features =
          !ExtraCpuFeatures(home_cpu, node.info().cpu_features()).empty();
    }
  }
  departures_.Count(views, clock_.Boot());
  auto in_slots = hooks_.cpus_in_slots();
  for (auto& view : views) {
    // The process in a slot may sleep, so slots alone overload no node.
    const double taken =
        std::min(view.cpus, in_slots[view.name] + unplaced_work_[view.name]);
    view.runnable = std::max({view.runnable, own_work_[view.name], taken});
  }
  return views;
}

std::vector<balancer::NodeView> Balancing::ViewOpenNodes(
    const std::vector<balancer::ProcessView>& processes) {
  auto nodes = ViewNodes(processes);
  for (auto& node : nodes) {
    bool other = &node != &nodes.front() && node.closed.empty();
    if (other && !costs_.FindRoundTrip(node.name).known()) {
      node.closed = "the way there is not measured yet";
    }
  }
  return nodes;
}

std::string Balancing::BestNode(const balancer::ProcessView& process) {
  auto nodes = ViewNodes({});
  return balancer::Place(nodes, process, nodes.front().name, {},
                         [this](std::size_t below) { return Random(below); });
}

wire::Response Balancing::PickSuccessor(wire::MoveRequest move,
                                        const std::string& job) {
  const auto known = known_.find(move.pid());
  move.mutable_load()->set_work(known == known_.end() ? 1 : known->second.work);
  wire::Response response;
  response.mutable_move()->set_node(
      successors_.Pick(move, hooks_.job(job), hooks_.nodes(), clock_.Boot()));
  return response;
}

void Balancing::Measure(wire::ProcessesResponse& processes) {
  auto known = hooks_.nodes();
  std::map<std::string, ProcessMeter::Node> nodes;
  for (const auto& node : known.nodes()) {
    const auto view = ViewOf(node, nodes.empty(), costs_);
    const auto room = balancer::GuestCapacity(view, view.runnable);
    nodes[view.name] = {std::max(1.0, room.threads / room.cpus), view.costs};
  }
  meter_.Look(processes, [&nodes](const std::string& name) {
    auto node = nodes.find(name);
    return node == nodes.end() ? ProcessMeter::Node() : node->second;
  });
}

// Returns nullopt for a process that must not migrate.
std::optional<balancer::ProcessView> Balancing::View(
    const wire::ProcessStatus& process) {
  const auto* rates = meter_.Find(process);
  if (process.guest() || process.steered() || rates == nullptr ||
      AwaitsPlacement(process) || moving_.contains(process.pid())) {
    return std::nullopt;
  }
  balancer::ProcessView view = ViewOf(process, *rates);
  Nanos now = clock_.Boot();
  Known& known = known_[process.pid()];
  if (view.where != process.home() && hooks_.is_placing(process.job())) {
    // The job has weighed the calls of the program's start-up already.
    known.left_at = known.left_at.value_or(now);
    if (now - *known.left_at < balancer::Settings().residence) {
      return std::nullopt;
    }
  }
  bool waits = view.waiting > balancer::Settings().max_waiting;
  bool paused = now < known.retry_after;
  // A process that keeps returning home for syscalls is usually "moving".
  if ((GetState(process) == ProcessState::kMoving && !waits) ||
      (paused && known.refused.empty() &&
       (!waits || now - known.tried < kReturnRetryInterval))) {
    return std::nullopt;
  }
  view.settled = rates->came == Nanos(0) ? Nanos::max() : now - rates->came;
  if (paused) {
    view.refused = known.refused;
  }
  if (process.expectation().runs() > 0) {
    view.expected = InNanos(process.expectation().seconds());
  }
  if (const auto* job = hooks_.job(process.job())) {
    ApplyHints(*job, view);
  }
  return view;
}

void Balancing::Count(const wire::ProcessStatus& process,
                      const ProcessMeter::Rates& rates) {
  // A remote node reports only after a second. Until then, assume CPU-bound.
  bool sent = !rates.measured && process.where() != process.home();
  const auto moving = moving_.find(process.pid());
  const bool moves = moving != moving_.end();
  const std::string& node = moves ? moving->second.choice.to : process.where();
  const double work = moves  ? moving->second.process.work
                      : sent ? 1
                             : rates.work;
  const bool has_slot = hooks_.is_placing(process.job());
  own_work_[node] += work;
  unplaced_work_[node] += has_slot ? 0 : work;
  known_[process.pid()].counted_on = has_slot ? "" : node;
  known_[process.pid()].work = rates.measured ? rates.work : 1;
  if (const auto* job = hooks_.job(process.job())) {
    std::uint64_t need = DeclaredMemory(*job, rates.work);
    known_[process.pid()].need = need;
    bool here = process.where() == process.home();
    promised_ += here ? need - std::min(need, process.memory()) : 0;
  }
}

bool Balancing::Look(wire::ProcessesResponse processes) {
  Measure(processes);
  bool young = false;
  std::vector<balancer::ProcessView> views;
  std::map<std::int32_t, Known> still;
  promised_ = 0;
  own_work_.clear();
  unplaced_work_.clear();
  for (const auto& process : processes.processes()) {
    if (process.guest()) {
      continue;  // its home decides
    }
    const auto* rates = meter_.Find(process);
    if (rates == nullptr || GetState(process) == ProcessState::kWaiting) {
      continue;
    }
    young = young || (!rates->measured && !hooks_.is_placing(process.job()));
    // At home, the processes of a whole job are also listed individually.
    if (process.whole() == 0 || process.where() != process.home()) {
      Count(process, *rates);
    }
    if (auto view = View(process)) {
      views.push_back(*std::move(view));
    }
    if (auto known = known_.extract(process.pid())) {
      still.insert(std::move(known));
    }
  }
  known_ = std::move(still);
  auto nodes = ViewOpenNodes(views);
  return nodes.size() >= 2 && (Decide(nodes, views) || young);
}

bool Balancing::Decide(const std::vector<balancer::NodeView>& nodes,
                       const std::vector<balancer::ProcessView>& processes) {
  const auto moves =
      balancer::DecideSeveral(nodes, processes, home_, RoomForMoves(),
                              std::bind_front(&Balancing::Random, this));
  std::map<std::int32_t, const balancer::ProcessView*> by_pid;
  for (const auto& process : processes) {
    by_pid[process.pid] = &process;
  }
  bool young = false;
  for (std::size_t i = 0; i < moves.findings.size(); ++i) {
    const balancer::Finding& finding = moves.findings[i];
    const balancer::ProcessView& process = *by_pid.at(finding.pid);
    const bool is_chosen = i < moves.choices.size();
    if (is_chosen &&
        (RoomForMoves() == 0 || !IsCostKnown(moves.choices[i], process))) {
      return true;  // the other findings presume this migration
    }
    known_[finding.pid].decisions.Add(finding, process, clock_.Real());
    if (is_chosen) {
      Move(moves.choices[i], process);
    }
    young = young || finding.kind == balancer::Finding::Kind::kYoung;
  }
  return young;
}

std::size_t Balancing::RoomForMoves() const {
  Nanos transfers{};
  for (const auto& [pid, move] : moving_) {
    // One departure may be enough to end a shortage of memory.
    transfers += move.choice.for_memory || move.process.whole
                     ? kLengthyTransfer
                     : move.transfer_time;
  }
  return transfers < kLengthyTransfer ? kMovesAtOnce - moving_.size() : 0;
}

bool Balancing::IsCostKnown(const balancer::Choice& choice,
                            const balancer::ProcessView& process) {
  // Anything smaller takes at most a third of a second at 100 Mbit/s.
  constexpr std::uint64_t kLarge = std::uint64_t{4} << 20;
  return process.memory < kLarge || choice.for_memory || choice.to == home_ ||
         link_meter_.KnowsCapacity(choice.to);
}

void Balancing::Move(const balancer::Choice& choice,
                     const balancer::ProcessView& process) {
  wire::MoveRequest move;
  move.set_pid(choice.pid);
  move.set_node(choice.to);
  move.set_reason(choice.why);
  move.set_asker(wire::MoveRequest::BALANCER);
  moving_[choice.pid] = {
      process, choice,
      choice.for_memory ? Nanos(0)
                        : costs_.Of(choice.to).TransferTime(process.memory)};
  departures_.Add(choice, process, clock_.Boot());
  for (auto& [pid, other] : moving_) {
    other.is_alone = moving_.size() == 1;
  }
  hooks_.move(move, [this, choice](const wire::Response& response) {
    bool moved = response.move().outcome() == wire::MoveResponse::MOVED;
    if (moved) {
      OnMoved(choice, response);
    } else {
      OnMigrationFailed(choice, response);
    }
    moving_.erase(choice.pid);
    // There may be more to do, and a pending list shows it in the old place.
    if ((moved || response.move().refusal() == wire::REFUSAL_ANOTHER) &&
        (moving_.size() <= kMovesAtOnce / 2 || listing_ != Listing::kNone)) {
      TickAtOnce();
    }
  });
}

void Balancing::OnMoved(const balancer::Choice& choice,
                        const wire::Response& response) {
  bool returned = choice.to == home_;
  const Moving& move = moving_[choice.pid];
  // Ignore a return home whose time went into comparing pages, not sending
  // them.
  if (move.is_alone &&
      (!returned || 2 * response.move().bytes() >= move.process.memory)) {
    costs_.AddMove(returned ? choice.from : choice.to,
                   InNanos(response.move().milliseconds() / 1000),
                   response.move().bytes());
  }
  if (returned) {
    meter_.OnSentHome(choice.pid);
  }
}

void Balancing::OnMigrationFailed(const balancer::Choice& choice,
                                  const wire::Response& response) {
  departures_.Cancel(choice.pid);
  Known& known = known_[choice.pid];
  std::string why = response.error() + response.move().reason();
  auto refusal = response.move().refusal();
  if (refusal == wire::REFUSAL_ANOTHER) {
    // Count the other home node's arrival too; a different target may now be
    // better.
    departures_.Add({0, "", choice.to, ""}, moving_[choice.pid].process,
                    clock_.Boot());
  } else {
    // Back off exponentially. If only this node refused, others remain
    // eligible.
    bool refused = refusal == wire::REFUSAL_OF_NODE;
    if (!refused || clock_.Boot() >= known.retry_after) {
      known.refused.clear();
    }
    if (refused) {
      known.refused.push_back(choice.to);
    }
    known.tried = clock_.Boot();
    known.pause = std::clamp<Nanos>(2 * known.pause, 1s, 5min);
    known.retry_after = clock_.Boot() + known.pause;
  }
  known.decisions.AddRefusal(
      fmt::format("was not moved to {}: {}", choice.to, why), clock_.Real());
  spdlog::debug("process {} was not moved to {}: {}", choice.pid, choice.to,
                why);
}

void Balancing::OnEnded(const wire::ProcessEnded& ended) {
  const auto entry = known_.extract(ended.pid());
  if (!entry || entry.mapped().counted_on.empty()) {
    return;
  }
  const Known& known = entry.mapped();
  departures_.End(ended.pid(), known.counted_on, known.work, clock_.Boot());
  own_work_[known.counted_on] -= known.work;
  unplaced_work_[known.counted_on] -= known.work;
}

wire::Expectation Balancing::ExpectationOf(
    const wire::ProcessStatus& process) const {
  wire::Expectation expectation = process.expectation();
  if (expectation.runs() == 0) {
    const auto* rates = meter_.Find(process);
    expectation.set_seconds(rates != nullptr
                                ? rates->used
                                : process.cpu_home() + process.cpu_away());
  }
  return expectation;
}

void Balancing::Explain(wire::WhyResponse& why) const {
  *why.mutable_expectation() = ExpectationOf(why.process());
  if (why.expectation().program().empty()) {
    why.mutable_expectation()->set_program(
        ShortProgram(ProgramOf(why.process().pid())));
  }
  auto known = known_.find(why.process().pid());
  if (known != known_.end()) {
    known->second.decisions.List(why);
  }
}

std::optional<wire::Decision> Balancing::ReasonOf(std::int32_t pid) const {
  wire::WhyResponse why;
  if (moving_.contains(pid)) {
    why.mutable_process()->set_pid(pid);
    Explain(why);
  }
  if (why.decisions().empty()) {
    return std::nullopt;
  }
  return *why.decisions().rbegin();
}

void Balancing::Describe(wire::OpenSession& open) const {
  if (auto moving = moving_.find(open.pid()); moving != moving_.end()) {
    open.set_memory(moving->second.process.Needs());
    open.set_work(moving->second.process.work);
    open.set_seconds(InSeconds(moving->second.transfer_time));
  }
  if (const auto* job = hooks_.job(open.job())) {
    auto known = known_.find(open.pid());
    open.set_need(known != known_.end()
                      ? known->second.need.value_or(job->memory())
                      : job->memory());
  }
}

}  // namespace ssi
