// What criu says, for people who do not know criu.
#ifndef SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_
#define SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_

#include <string>
#include <string_view>

namespace ssi::checkpoint {

// The first error in a log of criu, without time, process and place in its
// source; "" where there is none. Passes over what it says when all is well.
std::string FirstError(std::string_view log);

// What it means and what helps; criu's own words where that is not known.
std::string InPlainWords(std::string_view error);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_CRIU_MESSAGES_H_
