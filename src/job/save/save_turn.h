// Lets only a few of a node's tasks write checkpoints at once, which spares the
// file server and bounds the memory of their snapshots. Used by TaskSaves.
#ifndef SSI_JOB_SAVE_SAVE_TURN_H_
#define SSI_JOB_SAVE_SAVE_TURN_H_

#include <string>

#include "base/unique_fd.h"

namespace ssi {

inline constexpr unsigned kSaveTurns = 4;

// Returns a lock on a part of the local `directory`, or an invalid fd if all
// turns are taken. Where locks do not work, everyone gets a turn.
UniqueFd TakeSaveTurn(const std::string& directory);

}  // namespace ssi

#endif  // SSI_JOB_SAVE_SAVE_TURN_H_
