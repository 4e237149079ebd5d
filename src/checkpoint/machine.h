// Who and what a checkpoint was made by, and whether it can go on here.
#ifndef SSI_CHECKPOINT_MACHINE_H_
#define SSI_CHECKPOINT_MACHINE_H_

#include <optional>
#include <string>
#include <vector>

#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Fills in user and machine: this process's; and the CPUs that threads of the
// job have chosen, whose numbers are in the manifest.
void DescribeMachine(Manifest& manifest);

// criu forgets them. Where this machine has none of them, nothing changes.
void ChooseCpusAgain(const Manifest& manifest);

// Why what was made by `then` cannot go on as `now`, for people. Pure.
std::vector<std::string> WhyNotHere(const Manifest& then, const Manifest& now);
// The same for the CPU, which WhyNotHere does not compare. Pure.
std::optional<std::string> WhyNotOnThisCpu(const Manifest& then,
                                           const Manifest& now);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MACHINE_H_
