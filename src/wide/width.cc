#include "wide/width.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "balancer/switches.h"
#include "base/files.h"

namespace ssi::wide {

namespace {

// A node that is full now has room again when its guests end.
bool IsOpen(const wire::NodeStatus& node) {
  return node.state() == "up" &&
         balancer::WhyClosed(node.load().switches() &
                             ~std::uint32_t{balancer::kFull})
             .empty();
}

// Returns the number that follows one of `names` in `options`, or 0.
std::uint64_t NumberAfter(const std::string& options,
                          std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (auto at = options.rfind(name); at != std::string::npos) {
      at = std::min(options.find_first_not_of(" =", at + name.size()),
                    options.size());
      const auto end = options.find_first_not_of("0123456789", at);
      if (auto number = ParseNumber<unsigned>(options.substr(at, end - at))) {
        return *number;
      }
    }
  }
  return 0;
}

// Until a worker has joined, only the job options tell. Returns 0 if they do
// not.
std::uint64_t CpusOfWorker(const wire::WorkerPool& pool) {
  if (pool.cpus() > 0) {
    return pool.cpus();
  }
  const auto options = fmt::format(" {}", fmt::join(pool.options(), " "));
  if (pool.system() == "pbs") {
    return NumberAfter(options, {"ncpus=", "ppn="});
  }
  const auto each = NumberAfter(options, {" -c", " --cpus-per-task"});
  const auto tasks =
      NumberAfter(options, {" -n", " --ntasks", " --ntasks-per-node"});
  return std::max({each, tasks, each * tasks});
}

std::uint64_t FutureWorkers(const wire::WorkerPool& pool,
                            const std::set<std::string>& counted) {
  const auto present = std::ranges::count_if(
      pool.workers(),
      [&](const auto& worker) { return counted.contains(worker.node()); });
  return pool.state() == "active" && present < pool.max()
             ? static_cast<std::uint64_t>(pool.max() - present)
             : 0;
}

}  // namespace

Width WidthOf(const wire::NodesResponse& cluster, unsigned cpus,
              const std::vector<std::string>& near) {
  Width width;
  std::uint64_t tasks = 0;
  std::set<std::string> counted;
  for (const auto& node : cluster.nodes()) {
    const std::string& name = node.info().name();
    const bool is_near = near.empty() || std::ranges::count(near, name) > 0;
    const bool is_login_node =
        (node.load().switches() & balancer::kLoginNode) != 0 &&
        !balancer::KeepsOwnJobs(node.load().switches());
    if (!is_login_node &&
        (&node == &cluster.nodes(0) || (is_near && IsOpen(node)))) {
      tasks += static_cast<unsigned>(node.info().cpus_size()) / cpus;
      counted.insert(name);
    }
  }
  for (const auto& pool : cluster.pools()) {
    // Work under --near is no demand for workers.
    const auto workers = near.empty() ? FutureWorkers(pool, counted) : 0;
    const auto size = CpusOfWorker(pool);
    tasks += workers * (size == 0 ? 1 : size / cpus);
    if (workers > 0 && size == 0) {
      width.warnings.push_back(fmt::format(
          "the size of the workers of pool {} is not known yet, so each counts "
          "as one task; choose the number with --wide=N",
          pool.name()));
    }
  }
  if (tasks == 0) {
    width.warnings.push_back(fmt::format(
        "no node is open to a task of {} CPU{}, so one runs at a time; see "
        "`ssictl nodes`, or choose the number with --wide=N",
        cpus, cpus == 1 ? "" : "s"));
  }
  width.tasks =
      static_cast<unsigned>(std::clamp<std::uint64_t>(tasks, 1, kMaxWidth));
  return width;
}

}  // namespace ssi::wide
