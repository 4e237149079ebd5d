// Extracts errors from CRIU's log and translates them for users who do not know
// CRIU. Used by CriuClient.
#ifndef SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_
#define SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_

#include <string>
#include <string_view>

namespace ssi::checkpoint {

// Returns the first error in a CRIU log without its timestamp, pid and source
// location, or "" if there is none. Skips errors that successful runs log too.
std::string FirstError(std::string_view log);

// Returns an explanation of `error`, or CRIU's own text if it is not
// recognized.
std::string ExplainCriuError(std::string_view error);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_
