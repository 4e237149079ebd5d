// Saves the files that a job reads but does not write. A running process keeps
// such a file when an editor replaces it, so a checkpoint must keep it too.
// Called by TakeCheckpoint and FinishCheckpoint.
#ifndef SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_
#define SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_

#include <span>

#include "base/result.h"
#include "checkpoint/files/kept_programs.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/processes/process_facts.h"

namespace ssi::checkpoint {

// Adds the stopped job's open inputs to Manifest::programs, and its other open
// paths to Manifest::open_paths. The manifest's streams and programs must
// already be filled in.
Status KeepInputs(std::span<const ProcessFacts> job, KeptPrograms& kept,
                  Manifest& manifest);

// Call after the job has resumed. Backs up the small files in its directories
// that it has not changed yet, and hashes the inputs that are too large to
// copy.
void BackUpAndHash(KeptPrograms& kept, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_KEEP_INPUTS_H_
