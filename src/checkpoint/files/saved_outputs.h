// Records what a job's standard output and error files contain, so that a
// restart notices if one has been emptied, as Slurm does at a requeue, and can
// refill it. Used by SaveFiles and checkpoint/restart/output_plan.h.
#ifndef SSI_CHECKPOINT_FILES_SAVED_OUTPUTS_H_
#define SSI_CHECKPOINT_FILES_SAVED_OUTPUTS_H_

#include <cstdint>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {

// The size of the stream's file at the checkpoint.
inline std::uint64_t SavedSizeOf(const Stream& stream) {
  return stream.has_size() ? stream.size() : stream.length();
}

// Copies the outputs of up to `limit` bytes that are not among the manifest's
// saved files.
Status SaveOutputs(const Draft& draft, std::uint64_t limit, Manifest& manifest);

// Whether the file lacks output that it had at the checkpoint.
bool HasLostOutput(const Stream& stream);
// Returns a file of the checkpoint that begins with that output, or null.
const StoredFile* FindSavedOutput(const Manifest& manifest,
                                  const Stream& stream);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SAVED_OUTPUTS_H_
