// The programs of earlier releases on this node. A job keeps the release that
// started it, so after an upgrade its guests need that release's supervisor.
// ~/.cache/ssi/releases/NUMBER is a symbolic link to each directory from which
// `ssictl up` has started a daemon. Used by GuestHosts and JobHosts.
#ifndef SSI_NODE_HOSTING_RELEASES_H_
#define SSI_NODE_HOSTING_RELEASES_H_

#include <string>

#include "base/result.h"

namespace ssi {

// Records that this program's directory holds `release`. Failure only affects
// jobs after a later upgrade.
Status RememberRelease(const std::string& release);

// Returns the ssid of `release`, or this program if that is empty. The error
// tells the user that `node` lacks it.
Result<std::string> SsidOfRelease(const std::string& release,
                                  const std::string& node);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_RELEASES_H_
