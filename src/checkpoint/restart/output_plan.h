// Checks before a restart that the job's output files still have what it wrote
// up to the checkpoint, and refills those that do not. Used by PlanRestart.
#ifndef SSI_CHECKPOINT_RESTART_OUTPUT_PLAN_H_
#define SSI_CHECKPOINT_RESTART_OUTPUT_PLAN_H_

#include <string>
#include <vector>

#include "checkpoint/restart/file_plan.h"

namespace ssi {

struct OutputPlan {
  std::vector<checkpoint::Stream> refilled;
  std::vector<std::string> notices;
};

// Covers the outputs that `files` does not restore. Changes nothing, and
// refuses a restart that would lose data.
Result<OutputPlan> PlanOutputs(const checkpoint::Manifest& manifest,
                               const FilePlan& files,
                               const checkpoint::OtherWriters& others);

// Anything new in a refilled file follows the saved output, as if the file had
// never been emptied.
Status ApplyOutputPlan(const OutputPlan& plan, const checkpoint::Store& store,
                       unsigned number, const checkpoint::Manifest& manifest,
                       const NoticePrinter& say);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_OUTPUT_PLAN_H_
