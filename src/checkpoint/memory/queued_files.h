// A checkpoint joins the mappings and fds of a removed file or memfd through an
// fd that the job has open (conversion_plan.h). One that waits in a Unix socket
// is of no use for that, and would end up referring to other memory.
#ifndef SSI_CHECKPOINT_MEMORY_QUEUED_FILES_H_
#define SSI_CHECKPOINT_MEMORY_QUEUED_FILES_H_

#include <vector>

#include "base/result.h"
#include "checkpoint/processes/process_facts.h"

namespace ssi::checkpoint {

// Fails if the stopped job maps such a file, and its only fds are queued in the
// job's sockets.
Status CheckNoMappedFileIsQueued(const std::vector<ProcessFacts>& job);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_QUEUED_FILES_H_
