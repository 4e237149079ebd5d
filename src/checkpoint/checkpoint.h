// Taking a checkpoint, in the order of events:
//
//   PrepareCheckpoint   the job runs: what cannot be saved is told, and
//                       programs are kept
//   BeginCheckpoint     the job runs: criu gets ready, which takes longer than
//                       to save a small job
//   TakeCheckpoint      all its processes are stopped: files are copied into a
//                       draft; memory, too, or it is kept as it is now
//   FinishCheckpoint    the job runs: memory that was kept is written, the
//                       draft is packed, synced and becomes the newest
//                       checkpoint
//
// The caller lives in the namespaces of the job, whose first process is `root`.
// An error in any of them leaves the job unharmed and the older checkpoints as
// they were.
#ifndef SSI_CHECKPOINT_CHECKPOINT_H_
#define SSI_CHECKPOINT_CHECKPOINT_H_

#include <memory>
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/files/save_files.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/memory/late_pages.h"
#include "checkpoint/memory/memory_sender.h"
#include "checkpoint/space/job_place.h"
#include "checkpoint/store/draft.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/saved_streams.h"

namespace ssi::checkpoint {

// kUnsupported with all hindrances, a line each.
Status PrepareCheckpoint(Store& store, HostPid root, Manifest& about);

struct BegunCheckpoint {
  Draft draft;
  std::unique_ptr<PreparedDump> dump;  // AwaitReady before the job is stopped
  // Sends large memory another way, so that the images need not have it;
  // borrowed until FinishImage. Null: they have all.
  MemorySender* sender = nullptr;
};

// `place`: outlives it.
Result<BegunCheckpoint> BeginCheckpoint(const Store& store, JobPlace& place,
                                        HostPid root);

struct TakenCheckpoint {
  Draft draft;
  Manifest manifest;
  std::optional<LatePages> pages;  // which are to be written still
  MemorySender* sender = nullptr;
};

// `about` has what only the caller knows: job, node, command. All
// processes were stopped by SIGSTOP, are untraced, and stay so.
Result<TakenCheckpoint> TakeCheckpoint(Store& store, BegunCheckpoint begun,
                                       HostPid root, const FilesToSave& files,
                                       const StillStreams& streams,
                                       Manifest about);
// Begins it only now, while the job stands still.
Result<TakenCheckpoint> TakeCheckpoint(Store& store, JobPlace& place,
                                       HostPid root, const FilesToSave& files,
                                       const StillStreams& streams,
                                       Manifest about);

// Lasts as long as the disk takes; any thread. Keeps the newest `keep`.
Status FinishCheckpoint(Store& store, TakenCheckpoint taken, unsigned keep);

// The same for who reads it at once, while the job stands still: it waits for
// no disk.
Status FinishImage(Store& store, TakenCheckpoint taken);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CHECKPOINT_H_
