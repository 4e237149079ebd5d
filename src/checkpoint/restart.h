// Letting a job go on from a checkpoint, in the order of events:
//
//   CheckRestart    says all that speaks against it; changes nothing
//   CompareFiles    what became of the user's files meanwhile (compare_files.h)
//   RollBack        if the user wants it
//   RestoreJob      makes the processes in a new place, stopped
//
// Then the caller lets them go on.
#ifndef SSI_CHECKPOINT_RESTART_H_
#define SSI_CHECKPOINT_RESTART_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/job_place.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Why it cannot go on here. Reads every file of the checkpoint; kInvalid where
// one is damaged.
Result<std::vector<std::string>> CheckRestart(const Store& store,
                                              unsigned number,
                                              const Manifest& manifest);

// Makes the job again in `place`, which is empty. Its first process, which
// is stopped as all others. After an error nothing of it runs once the place is
// gone.
Result<HostPid> RestoreJob(Store& store, unsigned number,
                           const Manifest& manifest, JobPlace& place,
                           const std::vector<InheritedStream>& streams);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_RESTART_H_
