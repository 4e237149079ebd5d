// Decides whether saved processes may go on on this CPU. Used by PlanRestart,
// and by a job host before it accepts a whole job.
#ifndef SSI_CHECKPOINT_RESTART_CPU_RULES_H_
#define SSI_CHECKPOINT_RESTART_CPU_RULES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi {

// From the strictest to the most lenient.
enum class CpuRule : std::uint8_t {
  // A job that can stay where it is must not risk anything.
  kNoRisk,
  // As for a migrated process, only extensions outside the x86-64 levels may be
  // missing. For tasks, which can wait for another node.
  kSameLevel,
  // Any feature may be missing whose use raises SIGILL.
  kNoWrongResult,
  kAny,  // --any-cpu
};

struct CpuDifferences {
  // Features of the job's earlier CPUs that this one lacks.
  std::vector<std::string> missing;
  // Register sets that would overflow the dynamic linker's save area, unless it
  // is patched (checkpoint/processes/save_masks.h).
  std::vector<std::string> more_registers;
};

// Compares the machines of two manifests. Fails if `rule` forbids the
// difference. Pure.
Result<CpuDifferences> CompareCpus(const checkpoint::Manifest& then,
                                   const checkpoint::Manifest& now,
                                   CpuRule rule);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_CPU_RULES_H_
