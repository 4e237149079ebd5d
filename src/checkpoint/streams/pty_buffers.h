// Saves and restores the data buffered in pseudoterminals (pty(7)) that the job
// has created. Called by TakeCheckpoint and RestoreJob.
#ifndef SSI_CHECKPOINT_STREAMS_PTY_BUFFERS_H_
#define SSI_CHECKPOINT_STREAMS_PTY_BUFFERS_H_

#include <span>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// CRIU would write the data back through the line discipline, translating line
// endings twice and echoing input again. If the program on a terminal has
// exited, CRIU also loses its final output and the hangup.
//
// Moves the buffered data into `manifest`. Call before the dump, with the job
// stopped. Also replaces fds for /dev/tty, which CRIU cannot restore, with fds
// for the actual terminal.
void SavePtyBuffers(std::span<const HostPid> processes, Manifest& manifest);
// Writes the data back, after a dump or a restore.
Status RestorePtyBuffers(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_PTY_BUFFERS_H_
