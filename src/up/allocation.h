#ifndef SSI_UP_ALLOCATION_H_
#define SSI_UP_ALLOCATION_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::up {

// A machine that a batch system has given to a job, and what of it.
struct AllocatedNode {
  std::string name;
  unsigned cpus = 0;         // 0: not said
  std::uint64_t memory = 0;  // bytes; 0: all, or not said
  unsigned component = 0;    // of a job of Slurm that has several
  friend bool operator==(const AllocatedNode&, const AllocatedNode&) = default;
};

// What a job of a batch system knows of itself.
struct Allocation {
  enum class System : std::uint8_t { kSlurm, kPbs, kSge };
  System system = System::kSlurm;
  std::string job;  // its number there
  std::vector<AllocatedNode> nodes;
  // The name of the machine where this runs. Slurm's salloc leaves its user on
  // the machine where he was: that one is not among the nodes.
  std::string here;
  bool has_components = false;  // Slurm calls such a job heterogeneous

  // Nothing where it is none of them.
  [[nodiscard]] const AllocatedNode* Find(const std::string& name) const;
  // As ExpandHostRange reads it, without blanks.
  [[nodiscard]] std::string Names() const;
};

// "Slurm", "PBS", "SGE".
std::string_view NameOf(Allocation::System system);

// Where it is read from.
struct Surroundings {
  std::function<std::string(const std::string&)> variable;  // empty: none
  std::function<Result<std::string>(const std::string&)> file;
  std::string host;  // what this machine calls itself
};
Surroundings OfThisProcess();

// Nothing outside of a job; an error where one says what cannot be.
Result<std::optional<Allocation>> FindAllocation(const Surroundings& around);

// For the environment of a step of Slurm, as "NAME=VALUE": what its job has,
// under names of ours. srun writes into Slurm's own what the step has.
std::vector<std::string> JobForStep(const Surroundings& around);
// In such a step: the surroundings of the job, but for the name of the machine.
Surroundings JobOfStep(Surroundings around);

// Whether two names are those of one machine: "n1" and "n1.cluster.org" are.
bool SameMachine(std::string_view one, std::string_view other);

// "72(x2),36" as 72, 72, 36.
Result<std::vector<unsigned>> ParsePerNode(std::string_view text);

// Of the CPUs that a process may use, those that are its job's, where the batch
// system counts them and does not bind to them. Empty: all. `place`: different
// for those that may share a machine, which so are spread over it.
std::vector<unsigned> CpusOfJob(const std::vector<unsigned>& allowed,
                                unsigned count, std::uint64_t place);

// Of ssid on the machine `here`, so that it has what the job has of it.
// `allowed`: the CPUs that it may use there.
std::vector<std::string> SsidOptions(const Allocation& allocation,
                                     const std::vector<unsigned>& allowed);
// The same for one that this process starts; none outside of a job of Slurm.
Result<std::vector<std::string>> SsidOptionsHere();

}  // namespace ssi::up

#endif  // SSI_UP_ALLOCATION_H_
