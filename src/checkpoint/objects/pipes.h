// Checks that a job's pipes and named pipes (fifo(7)) hold no state outside of
// CRIU's images. CRIU reopens a named pipe by its path and writes the saved
// data into it, whoever else has it open. Called by kernel_objects.cc.
#ifndef SSI_CHECKPOINT_OBJECTS_PIPES_H_
#define SSI_CHECKPOINT_OBJECTS_PIPES_H_

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// The job must be stopped: a process that is blocked in open(2) would count as
// an end of the pipe without having an fd.
Status SavePipes(const JobFds& fds, KernelObjects& objects);
// SavePipes cannot see outside processes if the job holds both ends. The relay
// can (FindSharedNamedPipe).
std::unexpected<Error> RefuseSharedPipe(const std::string& path);
// Fails if the restored job would read data that is not its own.
Status CheckNamedPipesAreUnused(const KernelObjects& objects);
Status RestoreNamedPipes(const JobFds& fds, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_PIPES_H_
