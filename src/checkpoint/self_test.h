// Self-test that checkpoints and restores a small process to find out whether
// checkpoints work on this machine. Called by node/check/probe_criu.cc.
#ifndef SSI_CHECKPOINT_SELF_TEST_H_
#define SSI_CHECKPOINT_SELF_TEST_H_

#include <chrono>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

// Checkpoints a shell that waits for a line of input, using the executable
// `criu` and the same steps as for a real job, and kills it. Then restores it
// in new namespaces and verifies that it reads the line and has kept its state.
// Leaves nothing behind.
//
// Threads: forks; the process must be single-threaded.
// Errors:  state whether the dump or the restore failed. Exceeding `limit` is
//          an error too.
Status TryCheckpoint(const std::string& criu, std::chrono::milliseconds limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SELF_TEST_H_
