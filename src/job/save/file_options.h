// Keeps ssirun's options on file access in a job's checkpoints.
#ifndef SSI_JOB_SAVE_FILE_OPTIONS_H_
#define SSI_JOB_SAVE_FILE_OPTIONS_H_

#include "job/job_options.h"

namespace ssi {

// Adds the options in `options.saving` to those of the command line, and stores
// the result there. The command line's choice of shared directories, if it has
// one, replaces the saved one.
void MergeFileOptions(JobOptions& options);

}  // namespace ssi

#endif  // SSI_JOB_SAVE_FILE_OPTIONS_H_
