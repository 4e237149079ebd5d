// The steps of a whole job's pre-copy (migration/memory/pre_copy.h) that inject
// system calls into its stopped processes. Called on the tracer thread by
// job/whole/job_departure.cc and job/relay/memory_server.cc.
#ifndef SSI_CHECKPOINT_MEMORY_JOB_PRE_COPY_H_
#define SSI_CHECKPOINT_MEMORY_JOB_PRE_COPY_H_

#include <vector>

#include "migration/memory/memory_receiver.h"
#include "migration/memory/pre_copy.h"

namespace ssi::checkpoint {

// Starts dirty page tracking where it is worthwhile. Call inside the job's pid
// namespace.
Status TrackDirtyPages(memory::PreCopySender& sender,
                       const std::vector<HostPid>& processes);

// Writes the received pages into the processes that CRIU has restored.
Status InstallPages(memory::MemoryReceiver& receiver,
                    const std::vector<HostPid>& processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_JOB_PRE_COPY_H_
