// Completes CRIU's images with the state of kernel objects that it loses, and
// refuses the jobs that it would save but not restore. Called by TakeCheckpoint
// and RestoreJob. test/hosts/objects has a row for each such state.
#ifndef SSI_CHECKPOINT_OBJECTS_KERNEL_OBJECTS_H_
#define SSI_CHECKPOINT_OBJECTS_KERNEL_OBJECTS_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Call before any of the job's files is opened. `tree` is the stopped job, its
// first process first. `manifest` must have its streams.
Status SaveKernelObjects(std::span<const HostPid> tree, Manifest& manifest);

// Returns CRIU's ids of the sockets that it must dump without their peers.
std::vector<std::string> ExternalSocketKeys(const KernelObjects& objects);

// Call after CRIU has restored the job, which is still stopped.
Status RestoreKernelObjects(HostPid root, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_KERNEL_OBJECTS_H_
