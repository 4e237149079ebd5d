// Sealed mappings (mseal(2)), which CRIU restores without their seals.
// CorrectMappings has marked them in the images.
#ifndef SSI_CHECKPOINT_MEMORY_SEALS_H_
#define SSI_CHECKPOINT_MEMORY_SEALS_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/memory/conversion_plan.h"

namespace ssi::checkpoint {

// Fails with kUnsupported if `plan` has to replace a sealed mapping. Called by
// TakeCheckpoint before it replaces any.
Status CheckNoSealPrevents(const ConversionPlan& plan,
                           const std::vector<ProcessFacts>& job);

// The restored job must be stopped. On a kernel before 6.10 its memory stays
// unsealed, like that of any program there. Called by PreparedRestore.
Status RestoreSeals(const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_SEALS_H_
