// Replaces the mappings that CRIU cannot save correctly with equivalent ones
// (conversion_plan.h), by injecting mmap(2) and related calls. Called by
// TakeCheckpoint and RestoreJob from inside the job's namespaces. All processes
// must be stopped by SIGSTOP and remain so.
#ifndef SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_
#define SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_

#include <vector>

#include <google/protobuf/repeated_field.h>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/memory/conversion_plan.h"

namespace ssi::checkpoint {

// Remaps the memory through its remaining paths. Call before SaveFiles, which
// finds these files by path.
Status RemapByPath(const std::vector<Renamed>& areas);

// The changes are invisible to the job, so it can resume after a partial
// failure, but only after MakeRepairs: until then a file's mappings and fds
// refer to different objects.
Status Convert(const ConversionPlan& plan);

// Repairs are applied to the original job after a dump, and to the new one
// after a restore.
using Repairs = google::protobuf::RepeatedPtrField<Repair>;
Status MakeRepairs(const Repairs& repairs);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_
