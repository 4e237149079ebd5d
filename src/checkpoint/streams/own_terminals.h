#ifndef SSI_CHECKPOINT_STREAMS_OWN_TERMINALS_H_
#define SSI_CHECKPOINT_STREAMS_OWN_TERMINALS_H_

#include <span>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// What is on its way in the terminals that a job has made itself (pty(7)). criu
// reads it and writes it back as if somebody did so anew: lines end twice then,
// and what was typed is echoed again. And where the program at a terminal has
// ended, criu forgets its last words, and that nothing comes any more.
//
// Before criu, with all of the job stopped: takes it out, into `manifest`. Who
// has /dev/tty open, which criu cannot make again, has that terminal open then.
void TakeTerminalTexts(std::span<const HostPid> processes, Manifest& manifest);
// After it, in the job that was saved and in the new one: puts it in again.
Status GiveTerminalTexts(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_OWN_TERMINALS_H_
