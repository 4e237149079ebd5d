#include "node/up/allocation.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>

#include <fmt/ranges.h>

#include "base/cpus.h"
#include "base/files.h"
#include "base/this_machine.h"
#include "node/up/host_list.h"
#include "process/procfs/cgroup_limits.h"

namespace ssi::up {

namespace {

using System = Allocation::System;

constexpr std::uint64_t kMegabyte = std::uint64_t{1} << 20;
// Keeps malformed input from exhausting memory. No real cluster is this large.
constexpr unsigned kMaxAllocatedNodes = 100000;

// "72" or "72(x2)".
Result<std::pair<unsigned, unsigned>> ParseRepeated(std::string_view part) {
  auto open = part.find("(x");
  auto value = ParseNumber<unsigned>(part.substr(0, open));
  std::optional<unsigned> times = 1;
  if (open != std::string_view::npos) {
    times = part.ends_with(')') ? ParseNumber<unsigned>(part.substr(
                                      open + 2, part.size() - open - 3))
                                : std::nullopt;
  }
  if (!value || !times || *times == 0 || *times > kMaxAllocatedNodes) {
    return Fail(ErrorCode::kInvalid, "\"{}\" is not a valid per-node count",
                part);
  }
  return std::pair(*value, *times);
}

// Variables that Slurm sets for each component of a job.
constexpr std::array kComponentVariables = {
    "SLURM_JOB_NODELIST", "SLURM_JOB_CPUS_PER_NODE", "SLURM_MEM_PER_NODE",
    "SLURM_MEM_PER_CPU"};
constexpr std::string_view kStepPrefix = "SSI_";

// Returns the variable name suffix of each component. A plain job has one.
std::vector<std::string> ComponentsOf(const BatchEnvironment& around) {
  std::vector<std::string> suffixes;
  for (;;) {
    auto suffix = fmt::format("_HET_GROUP_{}", suffixes.size());
    if (around.variable("SLURM_JOB_NODELIST" + suffix).empty()) {
      return suffixes.empty() ? std::vector<std::string>{""} : suffixes;
    }
    suffixes.push_back(std::move(suffix));
  }
}

// Reads a variable in megabytes and returns bytes.
std::uint64_t MemoryIn(const BatchEnvironment& around,
                       const std::string& name) {
  return ParseNumber<std::uint64_t>(around.variable(name)).value_or(0) *
         kMegabyte;
}

Result<std::vector<AllocatedNode>> ReadComponent(const BatchEnvironment& around,
                                                 const std::string& suffix) {
  SSI_ASSIGN(auto hosts,
             ParseHosts(around.variable("SLURM_JOB_NODELIST" + suffix)));
  SSI_ASSIGN(auto cpus,
             ParsePerNode(around.variable("SLURM_JOB_CPUS_PER_NODE" + suffix)));
  if (cpus.size() != hosts.size()) {
    return Fail(ErrorCode::kInvalid,
                "SLURM_JOB_CPUS_PER_NODE{} lists {} nodes, but there are {}",
                suffix, cpus.size(), hosts.size());
  }
  const std::uint64_t of_node = MemoryIn(around, "SLURM_MEM_PER_NODE" + suffix);
  const std::uint64_t of_cpu = MemoryIn(around, "SLURM_MEM_PER_CPU" + suffix);
  std::vector<AllocatedNode> nodes;
  nodes.reserve(hosts.size());
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    nodes.push_back(
        {hosts[i].name, cpus[i], of_node != 0 ? of_node : of_cpu * cpus[i]});
  }
  return nodes;
}

Result<Allocation> ReadSlurm(const BatchEnvironment& around) {
  Allocation found;
  found.system = System::kSlurm;
  found.job = around.variable("SLURM_JOB_ID");
  found.here = around.variable("SLURMD_NODENAME");
  const auto components = ComponentsOf(around);
  found.has_components = !components[0].empty();
  std::set<std::string> names;
  for (unsigned i = 0; i < components.size(); ++i) {
    SSI_ASSIGN(auto nodes, ReadComponent(around, components[i]));
    for (auto& node : nodes) {
      node.component = i;
      // A machine becomes one node, and a step gets only one component's share
      // of it.
      if (names.insert(node.name).second) {
        found.nodes.push_back(std::move(node));
      }
    }
  }
  return found;
}

// A PBS host file has a line per MPI process, an SGE one a line per machine.
Result<Allocation> ReadHostFile(const BatchEnvironment& around, System system,
                                const std::string& job,
                                const std::string& path) {
  Allocation found;
  found.system = system;
  found.job = job;
  SSI_ASSIGN(std::string text, around.file(path));
  auto hosts = ParseHostFile(text);
  if (!hosts) {
    return std::unexpected(hosts.error().WithContext(path));
  }
  // PBS can assign several CPUs to one process.
  unsigned least = 0;
  if (system == System::kPbs) {
    least = ParseNumber<unsigned>(around.variable("NCPUS")).value_or(0);
  }
  for (const auto& host : *hosts) {
    found.nodes.push_back(
        {host.name, std::max({host.slots, least, 1U}), std::uint64_t{0}});
    if (SameMachine(host.name, around.host)) {
      found.here = host.name;
    }
  }
  return found;
}

}  // namespace

const AllocatedNode* Allocation::Find(const std::string& name) const {
  auto found = std::ranges::find_if(
      nodes, [&](const auto& node) { return SameMachine(node.name, name); });
  return found == nodes.end() ? nullptr : &*found;
}

std::string Allocation::Names() const {
  std::string names;
  for (const auto& node : nodes) {
    names += (names.empty() ? "" : ",") + node.name;
  }
  return names;
}

std::string_view NameOf(System system) {
  switch (system) {
    case System::kSlurm:
      return "Slurm";
    case System::kPbs:
      return "PBS";
    case System::kSge:
      return "SGE";
  }
  return "";
}

BatchEnvironment CurrentBatchEnvironment() {
  BatchEnvironment around;
  around.variable = [](const std::string& name) -> std::string {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? "" : value;
  };
  around.file = [](const std::string& path) {
    return ReadFile(path);
  };
  around.host = HostName();
  return around;
}

Result<std::optional<Allocation>> FindAllocation(
    const BatchEnvironment& around) {
  auto found = [&]() -> Result<std::optional<Allocation>> {
    const std::string first = ComponentsOf(around)[0];
    if (!around.variable("SLURM_JOB_NODELIST" + first).empty()) {
      return ReadSlurm(around);
    }
    if (auto path = around.variable("PBS_NODEFILE"); !path.empty()) {
      return ReadHostFile(around, System::kPbs, around.variable("PBS_JOBID"),
                          path);
    }
    if (auto path = around.variable("PE_HOSTFILE"); !path.empty()) {
      return ReadHostFile(around, System::kSge, around.variable("JOB_ID"),
                          path);
    }
    return std::nullopt;
  }();
  if (found && *found && (*found)->nodes.empty()) {
    return Fail(ErrorCode::kInvalid, "the {} job has no nodes",
                NameOf((*found)->system));
  }
  return found;
}

std::vector<std::string> ExportJobVariables(const BatchEnvironment& around) {
  std::vector<std::string> entries;
  auto add = [&](const std::string& name) {
    entries.push_back(
        fmt::format("{}{}={}", kStepPrefix, name, around.variable(name)));
  };
  add("SLURM_JOB_ID");
  for (const auto& suffix : ComponentsOf(around)) {
    for (const char* name : kComponentVariables) {
      add(name + suffix);
    }
  }
  return entries;
}

BatchEnvironment ImportJobVariables(BatchEnvironment around) {
  const std::string prefix(kStepPrefix);
  if (!around.variable(prefix + "SLURM_JOB_ID").empty()) {
    around.variable = [prefix,
                       of_step = around.variable](const std::string& name) {
      return of_step(name.starts_with("SLURM_") ? prefix + name : name);
    };
  }
  return around;
}

bool SameMachine(std::string_view one, std::string_view other) {
  // Do not shorten IPv4 addresses.
  bool is_name = one.find_first_not_of("0123456789.") != std::string_view::npos;
  return one == other ||
         (is_name && !one.empty() &&
          one.substr(0, one.find('.')) == other.substr(0, other.find('.')));
}

Result<std::vector<unsigned>> ParsePerNode(std::string_view text) {
  std::vector<unsigned> numbers;
  while (true) {
    auto comma = std::min(text.find(','), text.size());
    SSI_ASSIGN(auto part, ParseRepeated(text.substr(0, comma)));
    numbers.insert(numbers.end(), part.second, part.first);
    if (comma == text.size()) {
      return numbers;
    }
    text.remove_prefix(comma + 1);
  }
}

std::vector<unsigned> CpusOfJob(const std::vector<unsigned>& allowed,
                                unsigned count, std::uint64_t place) {
  if (count == 0 || count >= allowed.size()) {
    return {};
  }
  std::vector<unsigned> cpus;
  for (unsigned i = 0; i < count; ++i) {
    cpus.push_back(allowed[(place * count + i) % allowed.size()]);
  }
  std::ranges::sort(cpus);
  return cpus;
}

std::vector<std::string> SsidOptions(const Allocation& allocation,
                                     const std::vector<unsigned>& allowed) {
  const AllocatedNode* node = allocation.Find(allocation.here);
  if (node == nullptr) {
    return {};
  }
  // The resources belong to the job alone, so guests need not yield to an
  // owner.
  std::vector<std::string> options = {"--name",      node->name,
                                      "--owner",     "share",
                                      "--ends-with", allocation.Names()};
  // Tests have several nodes on one machine.
  auto index = static_cast<std::uint64_t>(node - allocation.nodes.data());
  auto number = ParseNumber<std::uint64_t>(allocation.job).value_or(0);
  auto cpus = CpusOfJob(allowed, node->cpus, number + index);
  if (!cpus.empty()) {
    options.insert(options.end(),
                   {"--cpus", fmt::format("{}", fmt::join(cpus, ","))});
  }
  if (node->memory != 0) {
    options.insert(options.end(),
                   {"--memory-size", std::to_string(node->memory)});
  }
  return options;
}

Result<std::vector<std::string>> SsidOptionsHere() {
  SSI_ASSIGN(auto allocation,
             FindAllocation(ImportJobVariables(CurrentBatchEnvironment())));
  if (!allocation || allocation->system != System::kSlurm) {
    return std::vector<std::string>();
  }
  if (OwnCgroupLimits().memory) {
    // ssid reads the cgroup limit itself, along with the rest of the job's
    // usage.
    for (auto& node : allocation->nodes) {
      node.memory = 0;
    }
  }
  return SsidOptions(*allocation, AllowedCpus());
}

}  // namespace ssi::up
