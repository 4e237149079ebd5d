// Checkpoints a whole job with CRIU, without privileges. Called by the home
// supervisor to save a job (job_checkpoints.h) or to migrate it as a whole
// (job_departure.h), and by the self-test (self_test.h). The steps, in order:
//
//   PrepareCheckpoint  job running: reports obstacles and copies the job's
//                      executables and libraries into the store
//   BeginCheckpoint    job running: starts CRIU, which takes longer than
//                      dumping a small job
//   TakeCheckpoint     job stopped: copies files into a draft, and dumps
//                      memory or takes a fork snapshot of it
//   FinishCheckpoint   job running: writes the snapshot's memory; compresses,
//                      syncs and commits the draft as the newest checkpoint
//
// The caller runs in the job's namespaces; `root` is the job's first process.
// An error in any step leaves the job and the older checkpoints intact.
#ifndef SSI_CHECKPOINT_CHECKPOINT_H_
#define SSI_CHECKPOINT_CHECKPOINT_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/files/save_files.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/memory/snapshot_pages.h"
#include "checkpoint/space/criu_launcher.h"
#include "checkpoint/store/draft.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/saved_streams.h"
#include "migration/memory/pre_copy.h"

namespace ssi::checkpoint {

// Fails with kUnsupported if the job cannot be saved, one obstacle per line.
Status CheckForObstacles(HostPid root, const Settings& settings);
// Begins with that check.
Status PrepareCheckpoint(Store& store, HostPid root, Manifest& about);

struct BegunCheckpoint {
  Draft draft;
  // Call AwaitReady before stopping the job.
  std::unique_ptr<PreparedDump> dump;
  // Sends large mappings separately, so that the images omit them. The caller
  // sends the rest. If null, the images contain all memory.
  memory::PreCopySender* sender = nullptr;
  // If set, sees the stopped job first. It may add to the manifest, or refuse.
  std::function<Status(Manifest&)> check = nullptr;
  // The inodes of outgoing connections that may be cut.
  std::set<std::uint64_t> idle_connections{};
};

// `place` must outlive the result.
Result<BegunCheckpoint> BeginCheckpoint(const Store& store, CriuLauncher& place,
                                        HostPid root);

struct TakenCheckpoint {
  Draft draft;
  Manifest manifest;
  std::optional<SnapshotPages> pages;  // not written yet
  // On the file systems to sync, besides those of the manifest's files.
  std::vector<std::string> written_directories{};
};

// `about` holds the fields that only the caller knows: job, node and command.
// All processes must be stopped by SIGSTOP; they remain so.
Result<TakenCheckpoint> TakeCheckpoint(Store& store, BegunCheckpoint begun,
                                       HostPid root, const FilesToSave& files,
                                       const StoppedStreams& streams,
                                       Manifest about);
// As above, but calls BeginCheckpoint itself, with the job already stopped.
Result<TakenCheckpoint> TakeCheckpoint(Store& store, CriuLauncher& place,
                                       HostPid root, const FilesToSave& files,
                                       const StoppedStreams& streams,
                                       Manifest about);

// Writes the memory, which frees the fork snapshots. FinishCheckpoint does so
// otherwise.
Status WriteSnapshots(TakenCheckpoint& taken);
// Blocks on disk I/O; may run on any thread. Keeps the newest `keep`
// checkpoints. Sets `cost`, unless that is null.
Status FinishCheckpoint(Store& store, TakenCheckpoint taken, unsigned keep,
                        PageCost* cost = nullptr);

// Like FinishCheckpoint, for an image that is read immediately while the job
// stays stopped, and whose memory a sender has taken. Has no packs, which older
// nodes cannot read, and does not wait for the job's files to reach the disk.
Status FinishImage(Store& store, TakenCheckpoint taken);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CHECKPOINT_H_
