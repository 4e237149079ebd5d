// Restores a job from a checkpoint with CRIU. Called by RestartedJob
// (checkpoint/restart/restarted_job.h) and the self-test (self_test.h). The
// steps, in order:
//
//   CheckRestart  reports all obstacles; changes nothing
//   CompareFiles  finds changes to the user's files (compare_files.h)
//   RollBack      undoes them, if the user asks for it
//   RestoreJob    recreates the processes in new namespaces, stopped
//
// The caller then resumes the processes.
#ifndef SSI_CHECKPOINT_RESTART_H_
#define SSI_CHECKPOINT_RESTART_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/criu_launcher.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Returns the reasons why the job cannot be restored here. Verifies every file
// of the checkpoint; fails with kInvalid if one is corrupt.
Result<std::vector<std::string>> CheckRestart(const Store& store,
                                              unsigned number,
                                              const Manifest& manifest);

enum class CriuLog : std::uint8_t { kKeepOnError, kDiscard };

// Restores the job into `place`, which must be empty, and returns its first
// process. All processes are left stopped. After an error, destroying the
// namespaces kills any that remain.
Result<HostPid> RestoreJob(Store& store, unsigned number,
                           const Manifest& manifest, CriuLauncher& place,
                           const std::vector<InheritedStream>& streams,
                           CriuLog log = CriuLog::kKeepOnError);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_RESTART_H_
