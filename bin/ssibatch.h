// ssibatch, which is a link to ssictl.
#ifndef SSI_BIN_SSIBATCH_H_
#define SSI_BIN_SSIBATCH_H_

#include <string>
#include <vector>

namespace ssi {

// Returns the exit status.
int RunSsibatch(const std::vector<std::string>& arguments);

}  // namespace ssi

#endif  // SSI_BIN_SSIBATCH_H_
