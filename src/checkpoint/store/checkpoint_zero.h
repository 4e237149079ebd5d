// Checkpoint zero of a direct task: its state before its first instruction. The
// processes have nothing to save yet, so it is only a manifest that names the
// first segment of the undo log. To resume from it is to roll the files back
// and to execute the command again, on any node. Store does not list it.
#ifndef SSI_CHECKPOINT_STORE_CHECKPOINT_ZERO_H_
#define SSI_CHECKPOINT_STORE_CHECKPOINT_ZERO_H_

#include <string>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Durably, along with the directory `store`.
Status WriteCheckpointZero(const std::string& store, const Manifest& manifest);
// Also true if it is damaged.
bool HasCheckpointZero(const std::string& store);
Result<Manifest> ReadCheckpointZero(const std::string& store);
Status RemoveCheckpointZero(const std::string& store);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_CHECKPOINT_ZERO_H_
