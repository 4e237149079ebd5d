#ifndef SSI_NODE_CONTROL_CONTROL_CLIENT_H_
#define SSI_NODE_CONTROL_CONTROL_CLIENT_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// One request to the daemon at one of `socket_paths` (proto/find_daemon.h) and
// its response; blocks. An error of the daemon's comes back as kDenied. Of
// several responses the last one is returned, and `on_more` gets those before;
// the limit is for each.
Result<wire::Response> AskDaemon(
    const std::vector<std::string>& socket_paths, const wire::Request& request,
    std::chrono::milliseconds limit = std::chrono::seconds(10),
    const std::function<void(const wire::Response&)>& on_more = {});
// The same, at that path alone.
Result<wire::Response> AskDaemon(
    const std::string& socket_path, const wire::Request& request,
    std::chrono::milliseconds limit = std::chrono::seconds(10),
    const std::function<void(const wire::Response&)>& on_more = {});

// A request that has several responses: each goes to `more`, until that is
// false.
Status FollowDaemon(const std::vector<std::string>& socket_paths,
                    const wire::Request& request,
                    const std::function<bool(const wire::Response&)>& more);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CONTROL_CLIENT_H_
