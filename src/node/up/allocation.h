// Reads the current Slurm, PBS or SGE allocation from the environment and host
// files, and derives ssid's resource options from it. Used by `ssictl up`,
// `ssictl down`, `ssictl node` and `ssictl ends-soon`.
#ifndef SSI_NODE_UP_ALLOCATION_H_
#define SSI_NODE_UP_ALLOCATION_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::up {

// A machine in the allocation, and the job's share of it.
struct AllocatedNode {
  std::string name;
  unsigned cpus = 0;         // 0: unspecified
  std::uint64_t memory = 0;  // bytes; 0: all, or unspecified
  unsigned component = 0;    // index within a heterogeneous Slurm job
  friend bool operator==(const AllocatedNode&, const AllocatedNode&) = default;
};

// The resources of a batch job.
struct Allocation {
  enum class System : std::uint8_t { kSlurm, kPbs, kSge };
  System system = System::kSlurm;
  std::string job;  // the batch system's job id
  std::vector<AllocatedNode> nodes;
  // The name of this machine. Slurm's salloc runs the shell on the submit host,
  // which is not among `nodes`.
  std::string here;
  bool has_components = false;  // heterogeneous Slurm job

  // Returns null if `name` is not in the allocation.
  [[nodiscard]] const AllocatedNode* Find(const std::string& name) const;
  // Returns the node names separated by commas, as accepted by ParseHosts.
  [[nodiscard]] std::string Names() const;
};

// "Slurm", "PBS", "SGE".
std::string_view NameOf(Allocation::System system);

// The inputs from which an allocation is read.
struct BatchEnvironment {
  std::function<std::string(const std::string&)> variable;  // empty if unset
  std::function<Result<std::string>(const std::string&)> file;
  std::string host;  // this machine's hostname
};
BatchEnvironment CurrentBatchEnvironment();

// Returns nullopt outside a batch job, or an error if its description is
// invalid.
Result<std::optional<Allocation>> FindAllocation(
    const BatchEnvironment& around);

// Returns "NAME=VALUE" entries that pass the job's Slurm variables to a step
// under an SSI_ prefix. srun overwrites the originals with the step's values.
std::vector<std::string> ExportJobVariables(const BatchEnvironment& around);
// Inside such a step, restores the job's variables, except for the node name.
BatchEnvironment ImportJobVariables(BatchEnvironment around);

// True if both names refer to one machine, like "n1" and "n1.cluster.org".
bool SameMachine(std::string_view one, std::string_view other);

// Expands "72(x2),36" to 72, 72, 36.
Result<std::vector<unsigned>> ParsePerNode(std::string_view text);

// Picks `count` of the `allowed` CPUs, for batch systems that count CPUs but do
// not bind jobs to them. An empty result means all. Callers that may share a
// machine pass different values of `place` to spread over its CPUs.
std::vector<unsigned> CpusOfJob(const std::vector<unsigned>& allowed,
                                unsigned count, std::uint64_t place);

// Returns the options that limit the ssid on `allocation.here` to the job's
// share of that machine. `allowed` lists the CPUs that it may use.
std::vector<std::string> SsidOptions(const Allocation& allocation,
                                     const std::vector<unsigned>& allowed);
// Like SsidOptions, for an ssid started by this process. Empty outside Slurm.
Result<std::vector<std::string>> SsidOptionsHere();

}  // namespace ssi::up

#endif  // SSI_NODE_UP_ALLOCATION_H_
