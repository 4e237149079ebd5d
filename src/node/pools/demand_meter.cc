#include "node/pools/demand_meter.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "balancer/switches.h"
#include "proto/states.h"

namespace ssi {

namespace {

unsigned RunnableThreads(const wire::ProcessStatus& process) {
  return static_cast<unsigned>(std::max(1L, std::lround(process.cpu())));
}

void AddDirectBatch(const wire::BatchStatus& batch,
                    const wire::NodesResponse& nodes, const PoolNodes& ours,
                    workers::Demand& demand) {
  using Kind = workers::Need::Kind;
  const wire::DirectBatch& direct = batch.direct();
  if (!direct.near().empty()) {
    demand.excluded =
        fmt::format("batch {} names its own nodes (--near)", batch.pid());
    return;
  }
  std::set<std::string> refused(direct.refused().begin(),
                                direct.refused().end());
  const auto add = [&](Kind kind, std::uint64_t count) {
    if (count > 0) {
      demand.needs.push_back({kind, count, std::max(1U, direct.cpus()),
                              direct.memory(), refused, direct.gpus()});
    }
  };
  const std::uint64_t unfit = std::min(direct.unfit(), direct.ready());
  const bool can_move =
      direct.requeue() || (!direct.checkpoints().empty() && direct.gpus() == 0);
  add(can_move ? Kind::kTask : Kind::kPinnedTask, batch.running());
  add(Kind::kTask, direct.ready() - unfit);
  for (const auto& node : nodes.nodes()) {
    if (GetState(node) == NodeState::kUp &&
        !ours.just_joined.contains(node.info().name())) {
      refused.insert(node.info().name());
    }
  }
  add(Kind::kTask, unfit);
}

// The slots in use count too, since the policy deducts whole workers.
workers::Need NeedOfQueue(const wire::SlotsRequest& queue) {
  std::uint64_t slots = queue.wanted();
  for (const auto& used : queue.used()) {
    slots += used.second;
  }
  return {workers::Need::Kind::kProcess, slots, std::max(1U, queue.cpus()),
          queue.memory()};
}

bool IsInQueueNeed(const wire::ProcessStatus& process, const Workload& work) {
  return (GetState(process) != ProcessState::kHome || process.placing()) &&
         std::ranges::any_of(work.queues, [&](const auto& queue) {
           return queue.job() == process.job();
         });
}

workers::Capacity CapacityOfOther(const wire::NodeStatus& node) {
  constexpr std::uint32_t kHarmless = balancer::kFull | balancer::kQuiet;
  const std::uint32_t switches = node.load().switches();
  auto cpus = static_cast<unsigned>(node.info().cpus_size());
  if ((switches & balancer::kFull) != 0 ||
      !balancer::WhyClosed(switches & ~kHarmless).empty()) {
    cpus = std::min(cpus, node.load().guests());
  }
  return {node.info().name(), cpus, node.info().memory_total(),
          (switches & balancer::kTakesTasks) != 0, node.info().gpus()};
}

// Nodes gossip how many guests they have, but not their sizes.
double MeanCpusOfGuest(const Workload& work) {
  std::uint64_t guests = 0;
  std::uint64_t cpus = 0;
  for (const auto& batch : work.batches) {
    guests += batch.has_direct() ? batch.running() : 0;
    cpus += batch.running() * batch.direct().cpus();
  }
  for (const auto& process : work.processes) {
    if (process.where() != process.home()) {
      ++guests;
      cpus += RunnableThreads(process);
    }
  }
  return guests == 0 ? 1
                     : static_cast<double>(cpus) / static_cast<double>(guests);
}

workers::WorkerNode::State StateOfWorker(const wire::NodeStatus& node) {
  using Presence = workers::WorkerNode::State;
  if (node.suspended()) {
    return Presence::kSuspended;
  }
  return GetState(node) == NodeState::kUp        ? Presence::kUp
         : GetState(node) == NodeState::kLeaving ? Presence::kLeaving
                                                 : Presence::kDown;
}

}  // namespace

bool IsComputing(const wire::ProcessStatus& process) {
  // A crowded login node gives a process only a small share.
  constexpr double kLeastCpu = 0.1;
  return process.cpu() >= kLeastCpu;
}

workers::Demand MeasureDemand(const Workload& work,
                              const wire::NodesResponse& nodes,
                              const PoolNodes& ours) {
  constexpr auto kProcess = workers::Need::Kind::kProcess;
  workers::Demand demand{.excluded = work.immovable};
  std::uint64_t away_memory = 0;
  for (const auto& process : work.processes) {
    if (IsComputing(process) && !IsInQueueNeed(process, work)) {
      demand.needs.push_back(
          {kProcess, 1, RunnableThreads(process), process.memory()});
    }
    away_memory += ours.all.contains(process.where()) ? process.memory() : 0;
  }
  demand.guests_exceed_home = away_memory > nodes.nodes(0).load().memory_free();
  std::ranges::transform(work.queues, std::back_inserter(demand.needs),
                         NeedOfQueue);
  // The processes of running lines must not count twice.
  std::uint64_t counted = demand.needs.size();
  for (const auto& batch : work.batches) {
    if (batch.has_direct()) {
      AddDirectBatch(batch, nodes, ours, demand);
      continue;
    }
    const std::uint64_t twice = std::min(counted, batch.running());
    counted -= twice;
    demand.needs.push_back(
        {kProcess, batch.running() - twice + batch.startable()});
  }
  for (const auto& node : nodes.nodes()) {
    if (&node != &nodes.nodes(0) && GetState(node) == NodeState::kUp &&
        !node.suspended() && !ours.all.contains(node.info().name())) {
      demand.other_nodes.push_back(CapacityOfOther(node));
    }
  }
  // Processes leave any other home only when it is full.
  if ((nodes.nodes(0).load().switches() & balancer::kLoginNode) == 0 &&
      work.queues.empty()) {
    const wire::NodeInfo& home = nodes.nodes(0).info();
    demand.other_nodes.push_back({home.name(),
                                  static_cast<unsigned>(home.cpus_size()),
                                  home.memory_total(), false});
  }
  return demand;
}

std::map<std::string, workers::WorkerNode> WorkersOf(
    const std::string& tag, const Workload& work,
    const wire::NodesResponse& nodes, double now) {
  const double guest_size = MeanCpusOfGuest(work);
  std::map<std::string, workers::WorkerNode> found;
  for (const auto& node : nodes.nodes()) {
    if (node.info().pool_tag() != tag ||
        GetState(node) == NodeState::kComingUp) {
      continue;
    }
    const wire::NodeLoad& load = node.load();
    const auto cpus = static_cast<unsigned>(node.info().cpus_size());
    // A node that is frozen cannot report its last arrivals.
    const auto sent =
        std::ranges::count_if(work.processes, [&](const auto& process) {
          return node.suspended() && process.where() == node.info().name();
        });
    const unsigned guests =
        std::max(load.guests(), static_cast<unsigned>(sent));
    found[node.info().batch_job()] = {
        .state = StateOfWorker(node),
        .name = node.info().name(),
        .cpus = cpus,
        .memory = node.info().memory_total(),
        .guests = guests,
        .busy_cpus = static_cast<unsigned>(
            std::min<double>(cpus, std::ceil(guests * guest_size))),
        .leaves_at = load.time_left() > 0 ? now + load.time_left() : 0,
        .is_open =
            (load.switches() & (balancer::kNoGuests | balancer::kFull)) == 0,
        .gpus = node.info().gpus()};
  }
  return found;
}

}  // namespace ssi
