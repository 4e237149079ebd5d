#include "node/balancing/balancing.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "balancer/rater.h"
#include "base/clock.h"
#include "node/balancing/job_hints.h"
#include "node/balancing/views.h"
#include "process/cpu/cpu_features.h"
#include "process/procfs/program.h"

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

}  // namespace

Balancing::Balancing(Loop& loop, const Clock& clock, Hooks hooks)
    : clock_(clock),
      hooks_(std::move(hooks)),
      tick_(loop),
      meter_(clock, hooks_.shared),
      link_meter_(clock, costs_, {hooks_.nodes, hooks_.send_ping}),
      random_(RandomId()),
      exec_placement_(loop, clock, ExecPlacementHooks()),
      overload_(loop, clock, {hooks_.has_jobs, [this] {
                                Tick();
                              }}) {}

ExecPlacement::Hooks Balancing::ExecPlacementHooks() {
  ExecPlacement::Hooks hooks;
  hooks.shared = hooks_.shared;
  hooks.nodes = [this] {
    return ViewOpenNodes({});
  };
  hooks.hosts_only_our_jobs = [this](const balancer::NodeView& node) {
    return departures_.HostsOnlyOurJobs(node, clock_.Boot());
  };
  hooks.is_newly_overloaded = [this] {
    return overload_.IsNewlyOverloaded();
  };
  hooks.jobs = hooks_.heads;
  hooks.job = hooks_.job;
  hooks.is_free = [this](std::int32_t pid) {
    auto known = known_.find(pid);
    return !moving_.contains(pid) &&
           (known == known_.end() ||
            (!known->second.steered &&
             clock_.Boot() >= known->second.retry_after));
  };
  hooks.found = [this](const balancer::Finding& finding,
                       const balancer::ProcessView& process) {
    known_[finding.pid].decisions.Add(finding, process, clock_.Real());
  };
  hooks.move = [this](const balancer::Choice& choice,
                      const balancer::ProcessView& process) {
    if (IsCostKnown(choice, process)) {
      Move(choice, process, [](bool) {});
    }
  };
  hooks.random = [this](std::size_t below) {
    return Random(below);
  };
  return hooks;
}

void Balancing::OnJob() {
  if (tick_.running()) {
    overload_.Begin();
  }
}

void Balancing::Start() {
  overload_.set_cpus(ViewOf(hooks_.nodes().nodes(0), true, costs_).cpus);
  tick_.Start(kTick, [this] { Tick(); });
}

void Balancing::Tick() {
  tick_.Start(kTick, [this] { Tick(); });
  if (busy_) {
    return;
  }
  bool decides = hooks_.has_jobs();
  link_meter_.Look(decides);
  if (!decides) {
    promised_ = 0;
    own_work_.clear();
    return;
  }
  OnJob();
  exec_placement_.Consider();
  busy_ = true;
  Nanos begin = clock_.Boot();
  hooks_.processes([this, begin](wire::Response response) {
    busy_ = false;
    bool soon = Look(std::move(*response.mutable_processes()));
    const Nanos next = !soon                           ? kTick
                       : overload_.IsNewlyOverloaded() ? kOverloadTick
                                                       : kNewProcessTick;
    tick_.Start(std::max(next, kTickBudgetFactor * (clock_.Boot() - begin)),
                [this] { Tick(); });
  });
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
  for (auto& view : views) {
    auto own = own_work_.find(view.name);
    if (own != own_work_.end()) {
      view.runnable = std::max(view.runnable, own->second);
    }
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
      moving_.contains(process.pid())) {
    return std::nullopt;
  }
  balancer::ProcessView view = ViewOf(process, *rates);
  Nanos now = clock_.Boot();
  const Known& known = known_[process.pid()];
  bool waits = view.waiting > balancer::Settings().max_waiting;
  bool paused = now < known.retry_after;
  // A process that keeps returning home for syscalls is usually "moving".
  if ((process.state() == "moving" && !waits) ||
      (paused && known.refused.empty() &&
       (!waits || now - known.tried < kReturnRetryInterval))) {
    return std::nullopt;
  }
  view.settled = rates->came == Nanos(0) ? Nanos::max() : now - rates->came;
  if (paused) {
    view.refused = known.refused;
  }
  if (auto expected = ExpectationOf(process); expected.runs() > 0) {
    view.expected = InNanos(expected.seconds());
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
  own_work_[process.where()] += sent ? 1 : rates.work;
  known_[process.pid()].work = rates.measured ? rates.work : 1;
  if (const auto* job = hooks_.job(process.job())) {
    std::uint64_t need = DeclaredMemory(*job, rates.work);
    known_[process.pid()].need = need;
    bool here = process.where() == process.home();
    promised_ += here ? need - std::min(need, process.memory()) : 0;
  }
}

void Balancing::AccountToNode(const wire::ProcessStatus& process,
                              const ProcessMeter::Rates& rates) {
  if (!moving_.contains(process.pid())) {
    Place(process.pid(), rates.place == process.home() ? "" : rates.place,
          rates.measured ? rates.work : 1);
  }
  // At home, the processes of a whole job are also listed individually.
  if (process.whole() == 0 || process.where() != process.home()) {
    Count(process, rates);
  }
}

bool Balancing::Look(wire::ProcessesResponse processes) {
  Measure(processes);
  bool young = false;
  std::vector<balancer::ProcessView> views;
  std::map<std::int32_t, Known> still;
  promised_ = 0;
  own_work_.clear();
  for (const auto& process : processes.processes()) {
    if (process.guest()) {
      continue;  // its home decides
    }
    known_[process.pid()].steered = process.steered();
    if (const auto* rates = meter_.Find(process)) {
      young = young || !rates->measured;
      AccountToNode(process, *rates);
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
  auto decision =
      balancer::Decide(nodes, processes, nodes.front().name, {},
                       [this](std::size_t below) { return Random(below); });
  auto find = [&processes](std::int32_t pid) {
    return std::ranges::find(processes, pid, &balancer::ProcessView::pid);
  };
  if (decision.choice &&
      !IsCostKnown(*decision.choice, *find(decision.choice->pid))) {
    return true;
  }
  for (const auto& finding : decision.findings) {
    known_[finding.pid].decisions.Add(finding, *find(finding.pid),
                                      clock_.Real());
  }
  if (decision.choice) {
    busy_ = true;
    Move(*decision.choice, *find(decision.choice->pid), [this](bool again) {
      busy_ = false;
      if (again) {
        Tick();  // there may be more to do
      }
    });
  }
  return std::ranges::any_of(
      decision.findings, [](const balancer::Finding& finding) {
        return finding.kind == balancer::Finding::Kind::kYoung;
      });
}

bool Balancing::IsCostKnown(const balancer::Choice& choice,
                            const balancer::ProcessView& process) {
  // Anything smaller takes at most a third of a second at 100 Mbit/s.
  constexpr std::uint64_t kLarge = std::uint64_t{4} << 20;
  return process.memory < kLarge || choice.for_memory ||
         Away(choice.to).empty() || link_meter_.KnowsCapacity(choice.to);
}

void Balancing::Move(const balancer::Choice& choice,
                     const balancer::ProcessView& process,
                     std::function<void(bool again)> then) {
  wire::MoveRequest move;
  move.set_pid(choice.pid);
  move.set_node(choice.to);
  move.set_reason(choice.why);
  move.set_asker(wire::MoveRequest::BALANCER);
  moving_[choice.pid] = {
      process, choice.for_memory
                   ? Nanos(0)
                   : costs_.Of(choice.to).TransferTime(process.memory)};
  departures_.Add(choice, process, clock_.Boot());
  Place(choice.pid, Away(choice.to), process.work);
  hooks_.move(move, [this, choice,
                     then = std::move(then)](const wire::Response& response) {
    bool moved = response.move().outcome() == wire::MoveResponse::MOVED;
    if (moved) {
      OnMoved(choice, response);
    } else {
      OnMigrationFailed(choice, response);
    }
    moving_.erase(choice.pid);
    then(moved || response.move().refusal() == wire::REFUSAL_ANOTHER);
  });
}

void Balancing::OnMoved(const balancer::Choice& choice,
                        const wire::Response& response) {
  bool returned = Away(choice.to).empty();
  // Ignore a return home whose time went into comparing pages, not sending
  // them.
  if (!returned ||
      2 * response.move().bytes() >= moving_[choice.pid].process.memory) {
    costs_.AddMove(returned ? choice.from : choice.to,
                   InNanos(response.move().milliseconds() / 1000),
                   response.move().bytes());
  }
  if (returned) {
    meter_.OnSentHome(choice.pid);
  }
  if (auto* tree = exec_placement_.trees().Find(choice.pid)) {
    tree->OnAttempt(choice.pid, true);
  }
}

void Balancing::OnMigrationFailed(const balancer::Choice& choice,
                                  const wire::Response& response) {
  departures_.Cancel(choice.pid);
  Place(choice.pid, Away(choice.from), moving_[choice.pid].process.work);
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
  auto* tree = exec_placement_.trees().Find(choice.pid);
  if (tree != nullptr && refusal == wire::REFUSAL_OF_PROCESS) {
    tree->OnAttempt(choice.pid, false);
  }
  known.decisions.AddRefusal(
      fmt::format("was not moved to {}: {}", choice.to, why), clock_.Real());
  spdlog::debug("process {} was not moved to {}: {}", choice.pid, choice.to,
                why);
}

std::string Balancing::Away(const std::string& node) const {
  return node == hooks_.nodes().nodes(0).info().name() ? "" : node;
}

void Balancing::Place(std::int32_t pid, const std::string& node, double work) {
  if (auto* tree = exec_placement_.trees().Find(pid)) {
    tree->Place(pid, node, work);
  }
}

void Balancing::OnEnded(const wire::ProcessEnded& ended) {
  auto* tree = exec_placement_.trees().Find(ended.pid());
  if (tree == nullptr) {
    return;
  }
  const auto& member = *tree->Find(ended.pid());
  if (!member.where.empty()) {
    departures_.End(ended.pid(), member.where, member.work, clock_.Boot());
    own_work_[member.where] -= member.work;
    exec_placement_.OnRemoteExit();
  }
  tree->OnEnded(ended.pid(), {.used = InNanos(ended.cpu()),
                              .away = InNanos(ended.cpu_away()),
                              .calls = ended.home_calls()});
}

wire::Expectation Balancing::ExpectationOf(
    const wire::ProcessStatus& process) const {
  wire::Expectation expectation;
  const auto* rates = meter_.Find(process);
  Nanos used = InNanos(
      rates != nullptr ? rates->used : process.cpu_home() + process.cpu_away());
  balancer::Expectation expected{used, 0};
  if (const auto* tree = exec_placement_.trees().Find(process.pid())) {
    const auto& program = tree->Find(process.pid())->program;
    expected = tree->programs().Expect(program, used);
    expectation.set_program(ShortProgram(program));
  }
  expectation.set_seconds(InSeconds(expected.left));
  expectation.set_runs(expected.runs);
  return expectation;
}

void Balancing::Explain(wire::WhyResponse& why) const {
  *why.mutable_expectation() = ExpectationOf(why.process());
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
