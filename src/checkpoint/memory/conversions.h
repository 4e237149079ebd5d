// Memory that criu cannot save, or would save wrongly, made such that it can.
// All processes of the job are stopped by SIGSTOP, and stay so; this process
// lives in the same namespaces.
#ifndef SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_
#define SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_

#include <vector>

#include <google/protobuf/repeated_field.h>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/memory/conversion_plan.h"

namespace ssi::checkpoint {

// Before files are saved: this memory is among them, and to be found by name.
Status MapByNames(const std::vector<Renamed>& areas);

// The programs cannot tell the difference, so a job can go on with a part of it
// done. Only with its repairs: what is mapped and also open is two things until
// then.
Status Convert(const ConversionPlan& plan);

// After a dump in the job that was dumped, and after a restore in the new one.
using Repairs = google::protobuf::RepeatedPtrField<Repair>;
Status MakeRepairs(const Repairs& repairs);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_CONVERSIONS_H_
