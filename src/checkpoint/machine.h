// Records the user, kernel, CPU features and CPU affinities of a checkpoint,
// and checks whether it can be restored on this machine. Used by checkpoint.cc
// and restart.cc, by the relay, and at both ends of a whole-job migration.
#ifndef SSI_CHECKPOINT_MACHINE_H_
#define SSI_CHECKPOINT_MACHINE_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Fills in this process's user and machine, and the CPU affinity of each thread
// in Manifest::numbers that has set its own.
void DescribeMachine(Manifest& manifest);

// Restores the CPU affinities, which CRIU does not. A thread is left unchanged
// if this machine has none of its CPUs.
void RestoreCpuAffinity(const Manifest& manifest);

// Returns user-readable reasons why a checkpoint taken as `then` cannot be
// restored as `now`. It does not compare the CPUs
// (checkpoint/restart/cpu_rules.h). Pure.
std::vector<std::string> WhyNotHere(const Manifest& then, const Manifest& now);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MACHINE_H_
