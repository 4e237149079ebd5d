#include "tasks/home/worker_set.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "balancer/switches.h"
#include "balancer/task_nodes.h"
#include "proto/states.h"
#include "slurm/workers/future_workers.h"

namespace ssi::tasks {

namespace {

constexpr Nanos kIdleHostLimit = std::chrono::seconds(10);
// After this time other nodes are asked too.
constexpr Nanos kPromptAnswer = std::chrono::seconds(2);
constexpr Nanos kPauseAfterFailure = std::chrono::seconds(1);
constexpr Nanos kPauseAfterRefusal = std::chrono::minutes(1);

}  // namespace

Status WorkerSet::Inherit() {
  SSI_ASSIGN(const auto ids, context_.run.HostIds());
  for (const std::string& id : ids) {
    workers_.push_back(std::make_shared<Worker>(context_, id));
  }
  std::ranges::for_each(workers_, &Worker::Inherit);
  return {};
}

void WorkerSet::OnNodes(const Result<wire::NodesResponse>& nodes) {
  daemon_error_ = nodes ? "" : nodes.error().message;
  if (!nodes) {
    return;
  }
  pools_.OnNodes(*nodes, clock_.Monotonic());
  auto known = std::exchange(nodes_, {});
  for (const wire::NodeStatus& status : nodes->nodes()) {
    const wire::NodeInfo& info = status.info();
    const bool is_allowed =
        options_.near.empty()
            ? &status != &nodes->nodes(0)
            : std::ranges::contains(options_.near, info.name());
    if (!is_allowed || GetState(status) != NodeState::kUp) {
      continue;
    }
    Node& node = nodes_[info.name()];
    if (known[info.name()].incarnation == info.incarnation()) {
      node = known[info.name()];
    }
    node.incarnation = info.incarnation();
    node.slots =
        balancer::SlotsFor({.cpus = static_cast<unsigned>(info.cpus_size()),
                            .memory = info.memory_total(),
                            .gpus = info.gpus()},
                           options_.request.size());
    // A login node runs its own tasks if the user names it.
    const std::uint32_t waived =
        &status == &nodes->nodes(0) ? std::uint32_t{balancer::kLoginNode} : 0U;
    node.closed =
        balancer::WhyClosed(status.load().switches() & ~waived &
                            ~std::uint32_t{balancer::kFull | balancer::kQuiet});
    node.in_pool = !info.pool_tag().empty();
    if (status.suspended()) {
      node.closed = "it is suspended";
    } else if (TimeLeftOn(info.name()) < std::chrono::seconds(1)) {
      node.closed = "its allocation is ending";
    }
    // Only waiting tasks would find out that a failure has passed.
    if (!node.IsRefused() &&
        clock_.Monotonic() > node.retry_at + kPauseAfterFailure &&
        !std::ranges::contains(workers_, info.name(), &Worker::node)) {
      node.failure.reset();
    }
    node.busy =
        std::max<double>(status.load().runnable(), status.load().guests()) /
        std::max(info.cpus_size(), 1);
  }
  for (auto& [name, node] : nodes_) {
    if (!node.given_up.empty() && !HasAlternativeTo(name)) {
      node.given_up.clear();
    }
  }
  PreferLasting();
  const auto names = Names();
  future_slots_ = options_.near.empty()
                      ? workers::FutureSlotsOf(
                            *nodes, std::max(options_.request.size().cpus, 1U),
                            {names.begin(), names.end()})
                            .count
                      : 0;
}

// A queued worker does not count: it may take days to start.
bool WorkerSet::HasAlternativeTo(const std::string& node) const {
  return AnyOpenNode([&node](const std::string& name) { return name != node; });
}

void WorkerSet::GiveUp(const std::string& node, const std::string& reason) {
  const auto found = nodes_.find(node);
  if (found != nodes_.end() && found->second.given_up.empty() &&
      HasAlternativeTo(node)) {
    found->second.given_up = reason;
    on_refused_(node, reason);
  }
}

bool WorkerSet::IsGivenUp(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && !found->second.given_up.empty();
}

Nanos WorkerSet::TimeLeftOn(const std::string& node) const {
  const Nanos left = pools_.TermsOf(node).time_left;
  return left == Nanos(0) ? Nanos::max() : left;
}

void WorkerSet::PreferLasting() {
  Nanos longest{};
  for (const auto& [name, node] : nodes_) {
    longest = std::max(longest, TimeLeftOn(name));
  }
  for (auto& [name, node] : nodes_) {
    node.busy += 1 - InSeconds(TimeLeftOn(name)) / InSeconds(longest);
  }
  std::ranges::stable_sort(
      workers_, std::greater(),
      [this](const auto& worker) { return TimeLeftOn(worker->node()); });
}

std::vector<std::string> WorkerSet::TakeObsolete(const NameTest& is_needed) {
  // The newest may still be exiting, and their logs help to explain a failure.
  constexpr std::ptrdiff_t kKeptHosts = 8;
  std::vector<std::string> obsolete;
  for (auto at = ended_.begin(); ended_.end() - at > kKeptHosts;) {
    if (clock_.Monotonic() - at->second < kIdleHostLimit ||
        is_needed(at->first)) {
      ++at;
    } else {
      obsolete.push_back(at->first);
      at = ended_.erase(at);
    }
  }
  return obsolete;
}

void WorkerSet::RemoveEnded() {
  std::erase_if(workers_, [this](const auto& worker) {
    if (worker->state() != Worker::State::kEnded) {
      return false;
    }
    ended_.emplace_back(worker->id(), clock_.Monotonic());
    const auto found = nodes_.find(worker->node());
    if (found != nodes_.end() && worker->failure()) {
      Node& node = found->second;
      const bool was_refused = node.IsRefused();
      node.failure = worker->failure();
      node.retry_at =
          clock_.Monotonic() +
          (node.IsRefused() ? kPauseAfterRefusal : kPauseAfterFailure);
      if (node.IsRefused() && !was_refused) {
        on_refused_(worker->node(), node.failure->message);
      }
      if (node.IsRefused()) {
        pools_.OnRefused(worker->node(), node.failure->message,
                         clock_.Monotonic());
      }
    }
    return true;
  });
}

void WorkerSet::AdjustOne(Worker& worker, std::size_t demand) {
  const bool is_ready = worker.state() == Worker::State::kReady;
  const auto node = nodes_.find(worker.node());
  if (node != nodes_.end() && !worker.is_inherited() &&
      (is_ready || (worker.state() == Worker::State::kQueued &&
                    !node->second.IsRefused()))) {
    node->second.failure.reset();
  }
  if (is_ready && !worker.is_inherited()) {
    pools_.OnUsable(worker.node());
  }
  has_had_worker_ = has_had_worker_ || is_ready;
  const bool is_surplus = is_ready ? worker.running().empty() &&
                                         worker.TimeInState() > kIdleHostLimit
                                   : worker.state() < Worker::State::kReady;
  if (demand == 0 && is_surplus) {
    worker.Release();
    return;
  }
  // The limit keeps the number constant, so that it is rarely sent.
  const std::size_t limit = node == nodes_.end()
                                ? worker.slots()
                                : std::max<std::size_t>(node->second.slots, 1);
  worker.SetWanted(
      static_cast<std::uint32_t>(std::min(limit, worker.UsedSlots() + demand)));
}

void WorkerSet::Adjust(std::size_t waiting, const Demand& demand) {
  RemoveEnded();
  std::set<std::string_view> asked;
  for (const auto& worker : workers_) {
    const std::size_t tasks =
        worker->is_inherited() || IsGivenUp(worker->node())
            ? 0
            : demand(worker->node());
    AdjustOne(*worker, tasks);
    const Worker::State state = worker->state();
    // A node that has rebooted can work while its old lease runs out.
    if (!worker->is_inherited() && (state != Worker::State::kUnreachable ||
                                    worker->TimeInState() < kPromptAnswer)) {
      asked.insert(worker->node());
    }
    const auto node = nodes_.find(worker->node());
    if ((state == Worker::State::kAsking ||
         state == Worker::State::kConnecting) &&
        worker->TimeInState() < kPromptAnswer && node != nodes_.end()) {
      waiting -= std::min({waiting, tasks, node->second.slots});
    }
  }
  std::vector<balancer::TaskNode> others;
  for (const auto& [name, node] : nodes_) {
    if (waiting > 0 && !asked.contains(name) && !IsGivenUp(name) &&
        clock_.Monotonic() >= node.retry_at && demand(name) > 0) {
      others.push_back({name, node.slots, node.busy});
    }
  }
  if (others.empty()) {
    return;
  }
  for (const std::string& name :
       balancer::ChooseTaskNodes(std::move(others), waiting, RandomId())) {
    workers_.push_back(
        std::make_shared<Worker>(context_, fmt::format("{:016x}", RandomId())));
    workers_.back()->Open(name,
                          static_cast<std::uint32_t>(std::clamp<std::size_t>(
                              nodes_.at(name).slots, 1, demand(name))));
  }
}

Worker* WorkerSet::Find(const std::string& id) const {
  const auto found = std::ranges::find(workers_, id, &Worker::id);
  return found == workers_.end() ? nullptr : found->get();
}

bool WorkerSet::AreTasksKnown() const {
  return std::ranges::all_of(workers_, &Worker::AreTasksKnown);
}

bool WorkerSet::HasTasks() const {
  return !AreTasksKnown() ||
         std::ranges::any_of(workers_, [](const auto& worker) {
           return !worker->running().empty();
         });
}

bool WorkerSet::HasUnreachable() const {
  return std::ranges::contains(workers_, Worker::State::kUnreachable,
                               &Worker::state);
}

std::vector<std::string> WorkerSet::Names() const {
  std::vector<std::string> names;
  for (const auto& [name, node] : nodes_) {
    names.push_back(name);
  }
  return names;
}

bool WorkerSet::AreAllAmong(
    const std::map<std::string, std::string>& unfit) const {
  return std::ranges::any_of(unfit,
                             [this](const auto& node) {
                               return nodes_.contains(node.first);
                             }) &&
         std::ranges::all_of(nodes_, [&](const auto& node) {
           return node.second.IsRefused() || unfit.contains(node.first);
         });
}

std::string WorkerSet::WhyAllUseless() const {
  if (HasTasks() || pools_.ExpectsWorker() ||
      !std::ranges::all_of(
          nodes_, [](const auto& node) { return node.second.IsRefused(); })) {
    return "";
  }
  if (const std::string reason = pools_.WhyUseless(); !reason.empty()) {
    return "no worker can run these tasks: " + reason;
  }
  return has_had_worker_ || nodes_.empty()
             ? ""
             : "no node can run direct tasks for this command";
}

std::set<std::string> WorkerSet::Refused() const {
  std::set<std::string> names = pools_.refused();
  for (const auto& [name, node] : nodes_) {
    if (node.IsRefused()) {
      names.insert(name);
    }
  }
  return names;
}

bool WorkerSet::AnyOpenNode(const NameTest& test) const {
  return std::ranges::any_of(nodes_, [&](const auto& node) {
    return !node.second.IsRefused() && node.second.closed.empty() &&
           test(node.first);
  });
}

// Without the daemon nobody can tell, and no task could start elsewhere anyway.
bool WorkerSet::MayBeSuspended(const Worker& worker) const {
  return daemon_error_.empty()
             ? pools_.IsSuspended(worker.node())
             : worker.in_allocation() && !options_.only_collects;
}

std::size_t WorkerSet::Capacity() const {
  std::size_t slots = 0;
  for (const auto& [name, node] : nodes_) {
    slots += node.failure || !node.given_up.empty() ? 0 : node.slots;
  }
  return slots;
}

std::string WorkerSet::Obstacle(const std::string& node) const {
  if (const auto found = nodes_.find(node); found != nodes_.end()) {
    const Node& known = found->second;
    return known.failure            ? known.failure->message
           : known.given_up.empty() ? known.closed
                                    : known.given_up;
  }
  if (options_.near.empty()) {
    return node == context_.request.home()
               ? "direct tasks run at home only if --near names it"
               : "it is not up";
  }
  return std::ranges::contains(options_.near, node) ? "it is not up"
                                                    : "--near does not name it";
}

std::string WorkerSet::Shortage() const {
  const auto takes_tasks = [this](const auto& node) {
    return Obstacle(node.first).empty();
  };
  if (!daemon_error_.empty()) {
    return fmt::format(
        "a node: {}; if you use workers, `ssictl workers` starts it with their "
        "pools",
        daemon_error_);
  }
  for (const auto& worker : workers_) {
    if (!worker->AreTasksKnown()) {
      return fmt::format(
          "news from {}, which {}",
          worker->node().empty() ? "an earlier node" : worker->node(),
          pools_.IsSuspended(worker->node()) ? "is suspended and may have lines"
                                             : "may still be running lines");
    }
  }
  if (pools_.ExpectsWorker() && std::ranges::none_of(nodes_, takes_tasks)) {
    return "a worker: " + pools_.Describe();
  }
  if (nodes_.empty()) {
    return options_.near.empty() ? "a node: direct tasks do not run at home, "
                                   "and no other node is up (see ssictl up, or "
                                   "ssictl workers add)"
                                 : fmt::format("a node: none of {} is up",
                                               fmt::join(options_.near, ", "));
  }
  if (std::ranges::any_of(nodes_, takes_tasks)) {
    return "";
  }
  const std::string& first = nodes_.begin()->first;
  return fmt::format("a node that takes tasks ({}: {})", first,
                     Obstacle(first));
}

}  // namespace ssi::tasks
