// Replaces the missing scratch directory of a restarted job; used by
// Generations and RestartedJob. Batch systems give each allocation a $TMPDIR
// that users cannot recreate. The job has the old path in its memory, so the
// new directory is mounted there (graft.h). The relay stays outside and uses
// the real path.
#ifndef SSI_CHECKPOINT_RESTART_SCRATCH_H_
#define SSI_CHECKPOINT_RESTART_SCRATCH_H_

#include <optional>
#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/graft.h"

namespace ssi {

// Returns nullopt if the job's own scratch directory exists or can be created.
Result<std::optional<checkpoint::Graft>> FindScratch(
    const checkpoint::Manifest& manifest, const std::string& checkpoints);

// `path`, with `to` in place of its ancestor `from`, if that is one. Pure.
std::string Rebased(const std::string& path, const std::string& from,
                    const std::string& to);

// The manifest with the real paths of the job's files.
checkpoint::Manifest WithRealPaths(checkpoint::Manifest manifest,
                                   const checkpoint::Graft& scratch);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_SCRATCH_H_
