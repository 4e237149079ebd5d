#include "simulation/work.h"

#include <algorithm>
#include <string>

namespace ssi::simulation {

using balancer::AgedLoad;
using balancer::Choice;
using balancer::NodeView;
using balancer::ProcessView;
using namespace std::chrono_literals;

namespace {

constexpr Nanos kStep = 50ms;
constexpr int kStepsToLook = 10;  // the daemon looks twice a second
constexpr std::uint64_t kMemory = 64ULL << 30;

std::string NameOf(World::Index node) {
  return std::to_string(node);
}

NodeView ViewOf(World::Index node, const balancer::Load& load,
                Nanos age = Nanos(0)) {
  NodeView view;
  view.name = NameOf(node);
  view.age = age;
  view.runnable = load.runnable;
  view.cpus = load.cpus;
  view.speed = load.speed;
  view.memory_total = load.memory_total;
  view.memory_free = load.memory_free;
  return view;
}

}  // namespace

Work::Work(World& world, const std::vector<Machine>& machines,
           std::vector<Job> jobs, std::uint64_t seed)
    : world_(world),
      jobs_(std::move(jobs)),
      processes_(jobs_.size()),
      begin_(world.now()),
      random_(seed) {
  for (const auto& machine : machines) {
    nodes_.push_back({.machine = machine});
  }
}

void Work::Run(Nanos limit) {
  int step = 0;
  while (!done() && world_.now() - begin_ < limit) {
    world_.Run(world_.now() + kStep);
    Step(kStep);
    step = (step + 1) % kStepsToLook;
    for (auto node = static_cast<Index>(step); node < nodes_.size();
         node += kStepsToLook) {
      Look(node);
    }
  }
}

// ---- computing --------------------------------------------------------------

void Work::Step(Nanos passed) {
  for (auto& node : nodes_) {
    if (!node.guests.empty()) {
      Compute(node, passed);
    }
  }
  StartJobs();
}

void Work::StartJobs() {
  for (; started_ < jobs_.size() &&
         begin_ + jobs_[started_].start <= world_.now();
       ++started_) {
    const Job& job = jobs_[started_];
    processes_[started_] = {started_, job.home, job.work,
                            0,        Nanos(0), Nanos(0)};
    nodes_[job.home].guests.push_back(started_);
    nodes_[job.home].memory += job.memory;
    nodes_[job.home].own.push_back(started_);
  }
}

void Work::Compute(Node& node, Nanos passed) {
  auto computes = [this](std::size_t process) {
    return processes_[process].frozen <= world_.now();
  };
  auto count =
      static_cast<double>(std::ranges::count_if(node.guests, computes));
  double share = std::min(1.0, node.machine.cpus / std::max(1.0, count));
  std::vector<std::size_t> ended;
  for (std::size_t one : node.guests) {
    if (!computes(one)) {
      continue;
    }
    Process& process = processes_[one];
    double rate = share * node.machine.speed;
    process.used += share * InSeconds(passed);
    process.left -= rate * InSeconds(passed);
    if (process.left <= 0) {
      makespan_ = std::max(
          makespan_, InSeconds(world_.now() - begin_) + process.left / rate);
      ended.push_back(one);
    }
  }
  for (std::size_t one : ended) {
    ++ended_;
    std::erase(node.guests, one);
    node.memory -= jobs_[one].memory;
    std::erase(nodes_[jobs_[one].home].own, one);
  }
}

// ---- deciding ---------------------------------------------------------------

balancer::Load Work::LoadOf(Index node) const {
  const Node& of = nodes_[node];
  balancer::Load load;
  load.runnable = static_cast<float>(of.runnable);
  load.speed = static_cast<float>(of.machine.speed);
  load.cpus = static_cast<std::uint16_t>(of.machine.cpus);
  load.guests = static_cast<std::uint16_t>(of.guests.size());
  load.memory_total = kMemory;
  load.memory_free = kMemory - std::min(kMemory, of.memory);
  return load;
}

std::vector<NodeView> Work::ViewNodes(Index home) {
  // A node that says what it has of this home's processes says its load, too.
  std::vector<Index> hosts;
  for (std::size_t process : nodes_[home].own) {
    if (processes_[process].where != home) {
      hosts.push_back(processes_[process].where);
    }
  }
  std::ranges::sort(hosts);
  auto twice = std::ranges::unique(hosts);
  hosts.erase(twice.begin(), twice.end());
  std::vector<NodeView> views;
  views.reserve(1 + hosts.size() + balancer::LoadBoard::kCandidates);
  views.push_back(ViewOf(home, LoadOf(home)));
  for (Index host : hosts) {
    views.push_back(ViewOf(host, LoadOf(host)));
  }
  for (const auto& known : world_.board(home).Newest(
           balancer::LoadBoard::kCandidates, world_.now())) {
    if (!std::ranges::binary_search(hosts, World::IndexOf(known.node))) {
      views.push_back(
          ViewOf(World::IndexOf(known.node), known.load, known.age));
    }
  }
  nodes_[home].departures.Count(views, world_.now());
  return views;
}

std::vector<ProcessView> Work::ViewProcesses(Index home) {
  std::vector<ProcessView> views;
  views.reserve(nodes_[home].own.size());
  for (std::size_t one : nodes_[home].own) {
    const Process& process = processes_[one];
    if (process.frozen > world_.now()) {
      continue;
    }
    ProcessView view;
    view.pid = static_cast<std::int32_t>(one);
    view.where = NameOf(process.where);
    view.work = 1;
    view.used = InNanos(process.used);
    view.memory = jobs_[one].memory;
    view.settled =
        process.came == Nanos(0) ? Nanos::max() : world_.now() - process.came;
    views.push_back(std::move(view));
  }
  return views;
}

void Work::Look(Index home) {
  constexpr double kNew = 0.6;  // as in src/node/hosting/load_meter.cc
  Node& node = nodes_[home];
  node.runnable +=
      (static_cast<double>(node.guests.size()) - node.runnable) * kNew;
  world_.board(home).SetOwn(LoadOf(home), world_.now());
  Decide(home);
}

void Work::Decide(Index home) {
  if (nodes_[home].own.empty() || nodes_[home].busy > world_.now()) {
    return;
  }
  auto processes = ViewProcesses(home);
  auto choice =
      balancer::Choose(ViewNodes(home), processes, NameOf(home), {},
                       [this](std::size_t below) { return random_() % below; });
  if (choice) {
    Move(home, *choice,
         *std::ranges::find(processes, choice->pid, &ProcessView::pid));
  }
}

void Work::Move(Index home, const Choice& choice, const ProcessView& process) {
  constexpr double kBytesPerSecond = 500e6;
  constexpr Nanos kLeast = 15ms;
  auto one = static_cast<std::size_t>(choice.pid);
  Index to = std::stoul(choice.to);
  auto expected = nodes_[to].arrivals.Expect(
      {choice.to, choice.pid, NameOf(home), process.memory, process.work}, 0,
      {}, world_.now());
  if (!expected) {
    // What others send there counts too; there may be another place.
    nodes_[home].departures.Add({choice.pid, "", choice.to, ""}, process,
                                world_.now());
    // Like the daemon, it decides nothing else until the refusal arrives.
    nodes_[home].busy = world_.now() + 10ms;
    world_.At(nodes_[home].busy, [this, home] { Decide(home); });
    return;
  }
  Nanos takes =
      kLeast + InNanos(static_cast<double>(process.memory) / kBytesPerSecond);
  Node& source = nodes_[processes_[one].where];
  std::erase(source.guests, one);
  source.memory -= process.memory;
  nodes_[to].guests.push_back(one);
  nodes_[to].memory += process.memory;
  processes_[one].where = to;
  processes_[one].frozen = world_.now() + takes;
  processes_[one].came = world_.now() + takes;
  nodes_[home].busy = world_.now() + takes;
  nodes_[home].departures.Add(choice, process, world_.now());
  ++moves_;
  world_.At(world_.now() + takes, [this, home, to, choice] {
    nodes_[to].arrivals.Settle(choice.to, choice.pid);
    Decide(home);  // there may be more to do
  });
}

}  // namespace ssi::simulation
