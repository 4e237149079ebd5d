#ifndef SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_
#define SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_

#include <span>

#include "base/result.h"
#include "checkpoint/files/kept_programs.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/processes/process_facts.h"

namespace ssi::checkpoint {

// Files that a job reads and does not write. A running process keeps such a
// file when an editor replaces it, so a checkpoint has to keep it, too.

// Adds those that the stopped job has open to Manifest::programs, and what else
// it has open by name to Manifest::open_paths. The manifest has its streams and
// programs already.
Status KeepInputs(std::span<const ProcessFacts> job, KeptPrograms& kept,
                  Manifest& manifest);

// While the job runs again: keeps the small files of its directories that it
// has not changed yet, and hashes the inputs that are too large to be kept.
void BackUpAndHash(KeptPrograms& kept, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_
