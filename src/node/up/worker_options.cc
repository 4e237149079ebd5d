#include "node/up/worker_options.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>

#include "base/files.h"
#include "node/membership/gossip_wire.h"

namespace ssi::up {

void ReadBatchJob(const BatchEnvironment& around, const Clock& clock,
                  Nanos time_limit, AllocationOptions& allocation) {
  // The machine on which salloc was typed is not part of the job.
  allocation.is_slurm =
      !around.variable("SLURM_JOB_ID").empty() &&
      (allocation.is_worker() || !around.variable("SLURMD_NODENAME").empty());
  allocation.job =
      around.variable(allocation.is_slurm ? "SLURM_JOB_ID" : "PBS_JOBID");
  const std::chrono::seconds end(
      ParseNumber<std::uint32_t>(around.variable("SLURM_JOB_END_TIME"))
          .value_or(0));
  if (allocation.is_slurm && end > clock.Real()) {
    allocation.end = clock.Boot() + (end - clock.Real());
  } else if (time_limit > Nanos(0)) {
    allocation.end = clock.Boot() + time_limit;
  }
}

std::string WorkerName(const BatchEnvironment& around, const std::string& job) {
  const auto first_label = [](const std::string& text, std::size_t longest) {
    return text.substr(0, std::min(text.find('.'), longest));
  };
  const std::string in_slurm = around.variable("SLURMD_NODENAME");
  const std::string suffix =
      "-" + (job.empty() ? std::to_string(::getpid())
                         : first_label(job, kMaxNodeName / 2));
  std::string name = first_label(in_slurm.empty() ? around.host : in_slurm,
                                 kMaxNodeName - suffix.size()) +
                     suffix;
  // Brackets, as in PBS's "17[3]", mean a range in a list of nodes.
  std::erase(name, ']');
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; },
      '_');
  return name;
}

AllocatedNode WorkerShare(const BatchEnvironment& around) {
  AllocatedNode share;
  const auto allocation =
      FindAllocation(ImportJobVariables(around)).value_or(std::nullopt);
  if (allocation) {
    share.cpus = allocation->nodes.front().cpus;
    share.memory = allocation->nodes.front().memory;
  }
  for (const char* name : {"SLURM_CPUS_ON_NODE", "NCPUS"}) {
    if (share.cpus == 0) {
      share.cpus = ParseNumber<unsigned>(around.variable(name)).value_or(0);
    }
  }
  // Where Slurm does not schedule memory, a node or CPU nominally has 1 MB.
  if (share.memory >> 20 <= std::max(share.cpus, 16U)) {
    share.memory = 0;
  }
  return share;
}

std::vector<unsigned> WorkerCpus(std::vector<unsigned> allowed, unsigned count,
                                 std::uint64_t place) {
  if (count <= allowed.size()) {
    return CpusOfJob(allowed, count, place);
  }
  for (unsigned cpu = CPU_SETSIZE - 1; cpu > 0 && allowed.size() < count;
       --cpu) {
    if (!std::ranges::contains(allowed, cpu)) {
      allowed.push_back(cpu);
    }
  }
  std::ranges::sort(allowed);
  return allowed;
}

}  // namespace ssi::up
